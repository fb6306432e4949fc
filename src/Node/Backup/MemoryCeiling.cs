using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Decides when a standby takes its source's <c>maxmemory</c>.</summary>
/// <remarks>A standby evicts nothing, so a lower limit could stop it before it has applied the source's evictions. Such
/// a limit is held until the cluster becomes active. A higher one applies at once.</remarks>
internal sealed class MemoryCeiling(KeyValueServer keys, SettingsCalls calls)
{
    /// <summary><paramref name="stored"/> is the source's setting; null leaves the standby its own limit.</summary>
    public async Task FollowAsync(string? stored, CancellationToken cancellation)
    {
        var isHeld = stored is not null && Lowers(SharedSettings.ValueOf(stored));
        if (stored is not null && !isHeld)
        {
            await ApplyAsync(stored, cancellation);
        }

        await calls.SetAsync(PortableSettings.HeldMemoryKey, isHeld ? stored! : "", cancellation);
    }

    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        if (keys.Cluster.Topology.SettingOf(PortableSettings.HeldMemoryKey) is { } held)
        {
            await ApplyAsync(held, cancellation);
            await calls.SetAsync(PortableSettings.HeldMemoryKey, "", cancellation);
        }
    }

    private static long BytesOf(string limit) => SettingType.ToNumber(limit) is > 0 and var bytes ? bytes : long.MaxValue;

    private Task ApplyAsync(string stored, CancellationToken cancellation) =>
        calls.RestoreAsync([new(PortableSettings.MemoryKey, stored)], cancellation);

    /// <summary>A malformed limit is not held, so that it is refused now and not at a promotion.</summary>
    private bool Lowers(string? limit)
    {
        var type = ConfigTable.Find("maxmemory")!.Type;
        var own = keys.Settings.MaxMemory > 0 ? keys.Settings.MaxMemory : long.MaxValue;
        return limit is not null && type.Check(limit) is null && BytesOf(type.Normalize(limit)) < own;
    }
}
