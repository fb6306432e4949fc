namespace Trefoil.KeyValue.Engine.Log;

/// <summary>When WAL records become durable (<c>appendfsync</c>). Under every policy, a record reaches the kernel
/// before its reply is sent.</summary>
internal enum SyncPolicy
{
    /// <summary>Before the reply: an acknowledged write survives a power cut.</summary>
    Always,

    /// <summary>Once a second. A power cut loses about a second of writes; a process crash loses none.</summary>
    EverySecond,

    /// <summary>Left to the kernel. A power cut may lose about 30 s of writes; a process crash loses none.</summary>
    No,
}

/// <summary>Converts sync policies to and from their configuration names.</summary>
internal static class SyncPolicies
{
    /// <summary>Parses <c>always</c>, <c>everysec</c> or <c>no</c>, ignoring case; otherwise null.</summary>
    public static SyncPolicy? Parse(string name) => name?.ToLowerInvariant() switch
    {
        "always" => SyncPolicy.Always,
        "everysec" => SyncPolicy.EverySecond,
        "no" => SyncPolicy.No,
        _ => null,
    };

    /// <summary>The name that <see cref="Parse"/> accepts.</summary>
    public static string NameOf(SyncPolicy policy) => policy switch
    {
        SyncPolicy.Always => "always",
        SyncPolicy.EverySecond => "everysec",
        _ => "no",
    };
}
