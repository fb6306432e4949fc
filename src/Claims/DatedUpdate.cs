namespace Trefoil.Claims;

/// <summary>Finds updates that replace today's value with one of another period.</summary>
internal static class DatedUpdate
{
    public const string Warning = "this update is not valid now, but replaces all that its author said before; "
        + "to keep today's value, retract it and use put";

    public static bool IsOutOfPeriod(long? validFrom, long? validTo, TimeProvider time)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return now < validFrom || now >= validTo;
    }
}
