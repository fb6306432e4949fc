using Microsoft.AspNetCore.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>Refuses query parameters that would have no effect.</summary>
internal static class KnownParameters
{
    /// <summary>Credentials, and the organisation that clients always send: every name means this cluster.</summary>
    private static readonly string[] Common = ["u", "p", "org", "orgID"];

    public static Refusal? Check(IQueryCollection parameters, params string[] known)
    {
        if (parameters.Keys.FirstOrDefault(name => !known.Contains(name) && !Common.Contains(name)) is not { } unknown)
        {
            return null;
        }

        var taken = known.Length == 0 ? "none" : string.Join(", ", known);
        return new(StatusCodes.Status400BadRequest, $"unknown parameter \"{unknown}\": this route takes {taken}");
    }
}
