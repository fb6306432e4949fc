using System.Text;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Settings;

/// <summary>Reads and changes a cluster's role. It stays with one node for as long as that answers.</summary>
internal sealed class RoleClient(IClusterLink link, TimeProvider time)
{
    private const string Calls = "/v1/restore/role/";

    private static readonly TimeSpan CallPatience = TimeSpan.FromSeconds(5);

    /// <summary>Each of up to 512 users is a change of its own.</summary>
    private static readonly TimeSpan SettingsPatience = TimeSpan.FromSeconds(30);

    private int _turn;

    public async Task<RoleView> ViewAsync(CancellationToken cancellation) =>
        new(await link.RetryAsync(_ => link.TopologyAsync(cancellation), cancellation));

    /// <summary>False if the role is no longer of the generation of <paramref name="from"/>, or has got further. That
    /// may be the effect of this call, if it had to be repeated.</summary>
    public async Task<bool> TryChangeAsync(ClusterRole from, ClusterRole to, CancellationToken cancellation) =>
        await CallAnyAsync("set", Encoding.UTF8.GetBytes(to.Encode(from.Generation)), CallPatience, cancellation) is [1];

    /// <summary>Fails unless the cluster can have a role at all.</summary>
    public Task RequireRolesAsync(ClusterRole role, CancellationToken cancellation) =>
        CallAnyAsync("settle", GenerationOf(role).WrittenMemory, CallPatience, cancellation);

    /// <summary>Fails transiently unless the node has this role, and has finished the writes from before it.</summary>
    public Task SettleAsync(NodeRecord node, ClusterRole role, CancellationToken cancellation) =>
        link.CallWithinAsync(node, Calls + "settle", GenerationOf(role).WrittenMemory, CallPatience, time, cancellation);

    /// <summary>Gives a standby the users and settings of a record. Returns the name of a user that it holds
    /// back.</summary>
    public async Task<string?> FollowSettingsAsync(
        ClusterRole role, long segment, ReadOnlyMemory<byte> record, CancellationToken cancellation)
    {
        var request = GenerationOf(role);
        request.Varint((ulong)segment);
        request.Raw(PortableSettings.Encode(SettingsBackup.Decode(record.Span)));
        var withheld = await CallAnyAsync("settings", request.WrittenMemory, SettingsPatience, cancellation);
        return withheld.Length == 0 ? null : Encoding.UTF8.GetString(withheld);
    }

    private static ByteWriter GenerationOf(ClusterRole role)
    {
        var request = new ByteWriter();
        request.Varint(role.Generation);
        return request;
    }

    private Task<byte[]> CallAnyAsync(
        string call, ReadOnlyMemory<byte> body, TimeSpan patience, CancellationToken cancellation) => link.RetryAsync(
        async topology =>
        {
            var node = topology.Machines[(_turn & int.MaxValue) % topology.Machines.Count];
            try
            {
                return await link.CallWithinAsync(node, Calls + call, body, patience, time, cancellation);
            }
            catch (BackupFailure failure) when (failure.IsTransient)
            {
                Interlocked.Increment(ref _turn);
                throw;
            }
        },
        cancellation);
}
