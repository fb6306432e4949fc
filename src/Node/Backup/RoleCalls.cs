using System.Text;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Serves <c>/v1/restore/role/</c>: changing the cluster's role, and what must go with that.</summary>
internal sealed class RoleCalls(NodeContext node, KeyValueServer keys)
{
    private readonly SourceSettings _settings = new(node, keys);

    /// <summary>Null if the path is none of these calls.</summary>
    public BackupCall? Find(string path, Caller? caller) => path switch
    {
        "role/set" => (request, ended) => SetAsync(Encoding.UTF8.GetString(request.Span), Of(caller), ended),
        "role/settle" => (request, _) => Task.FromResult(Settle(request.Span)),
        "role/settings" => (request, ended) => _settings.ApplyAsync(request, Of(caller), ended),
        _ => null,
    };

    private Caller Of(Caller? caller) => caller ?? node.Security.Access.Anonymous;

    /// <summary>The request is the setting's value. The answer is 1 if it was stored, and 0 if it is outdated.</summary>
    private async Task<ReadOnlyMemory<byte>> SetAsync(string value, Caller caller, CancellationToken cancellation)
    {
        if (ClusterRole.Parse(value) is not var (basedOn, next))
        {
            throw BackupRefusal.Malformed("the role is malformed, or from another version of trefoil");
        }

        _settings.RequireRoles();
        if (node.Role.Current.Generation == basedOn)
        {
            await _settings.ReleaseWithheldAsync(next.IsActive ? null : caller, cancellation);
            await (next.IsActive ? _settings.Memory.ReleaseAsync(cancellation) : Task.CompletedTask);
        }

        var result = await node.Cluster.ProposeAsync(
            id => new TopologyCommand.SetSetting(id, ClusterRole.Key, value), cancellation);
        return result is CommandResult.Done or CommandResult.Refused { Error: ClusterRole.Conflict }
            ? new[] { (byte)(result is CommandResult.Done ? 1 : 0) }
            : throw SettingsCalls.NotConfirmed(ClusterRole.Key, result);
    }

    /// <summary>The request is a generation. It succeeds once this node has that role, and no write from
    /// before.</summary>
    private ReadOnlyMemory<byte> Settle(ReadOnlySpan<byte> request)
    {
        _settings.RequireRoles();
        var reader = new ByteReader(request);
        var (generation, role) = (reader.Varint(), node.Role.Current);
        return !reader.Ended ? throw BackupRefusal.Malformed("the request is not a generation")
            : role.Generation < generation ? throw BackupRefusal.Busy("this node has not learned of the new role yet")
            : role.Generation > generation ? throw BackupRefusal.Fenced()
            : !role.IsActive && node.Role.HasWrites ? throw BackupRefusal.Busy("writes are still in progress")
            : default;
    }
}
