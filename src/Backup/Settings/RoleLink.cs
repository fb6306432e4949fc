using System.Text;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Settings;

/// <summary>A cluster and its role at one moment.</summary>
internal sealed record Site(Topology Topology, ClusterRole Role)
{
    public ClusterId Id => Topology.ClusterId;
}

/// <summary>Reads and changes a cluster's role.</summary>
internal static class RoleLink
{
    public static async Task<Site> SiteAsync(this IClusterLink link, CancellationToken cancellation)
    {
        var topology = await link.TopologyAsync(cancellation);
        return new(topology, ClusterRole.Of(topology));
    }

    /// <summary>False if the role is no longer of the generation of <paramref name="from"/>, or has got further. That
    /// may be the effect of this call, if it had to be repeated.</summary>
    public static async Task<bool> TryChangeRoleAsync(
        this IClusterLink link, ClusterRole from, ClusterRole to, CancellationToken cancellation) =>
        await link.CallAnyAsync("/v1/restore/role/set", Encoding.UTF8.GetBytes(to.Encode(from.Generation)), cancellation)
            is [1];

    /// <summary>Fails transiently unless the node has this role, and has finished the writes from before it.</summary>
    public static Task SettleAsync(this IClusterLink link, NodeRecord node, ClusterRole role, CancellationToken cancellation)
    {
        var request = new ByteWriter();
        request.Varint(role.Generation);
        return link.CallAsync(node, "/v1/restore/role/settle", request.WrittenMemory, cancellation);
    }

    /// <summary>Gives a standby the users and settings of a record. Returns the name of a user that it holds back.</summary>
    public static async Task<string?> FollowSettingsAsync(
        this IClusterLink link, ClusterRole role, long segment, ReadOnlyMemory<byte> record, CancellationToken cancellation)
    {
        var request = new ByteWriter();
        request.Varint(role.Generation);
        request.Varint((ulong)segment);
        request.Raw(PortableSettings.Encode(SettingsBackup.Decode(record.Span)));
        var withheld = await link.CallAnyAsync("/v1/restore/role/settings", request.WrittenMemory, cancellation);
        return withheld.Length == 0 ? null : Encoding.UTF8.GetString(withheld);
    }
}
