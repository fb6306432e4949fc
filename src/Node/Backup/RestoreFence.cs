using Trefoil.Admin.Snapshots;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Finds out when a change of the restore mark is in force on all nodes. Any thread.</summary>
/// <remarks>A node does this, because the call that clears the mark may also end the login of the restore.</remarks>
internal sealed class RestoreFence(NodeContext node)
{
    private const string Field = MemberView.RestoreField;
    private const string Draining = "draining", Closed = "closed";

    /// <summary>Longer than it takes to declare a node dead, and shorter than the timeout of the call.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan AskPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private volatile KeyDrain? _keys;

    public IEnumerable<KeyValuePair<string, string>> Fields() => State() is { } state ? [new(Field, state)] : [];

    /// <summary>Returns once every node that is not dead refuses clients and has no write of theirs in progress, or
    /// once each serves them again. A node of a static cluster answers only for itself.</summary>
    public async Task AwaitAsync(bool isMarked, CancellationToken cancellation)
    {
        var (wanted, began) = (isMarked ? Closed : null, node.Time.GetTimestamp());
        await Task.WhenAll(node.Kind.MarkedMachines.Select(async machine =>
        {
            while (!await HasStateAsync(machine, wanted, cancellation))
            {
                if (node.Time.GetElapsedTime(began) > Patience)
                {
                    var what = isMarked ? "refuses clients" : "serves clients again";
                    throw BackupRefusal.Busy($"{AddressOf(machine)} has not confirmed that it {what}");
                }

                await Task.Delay(Pause, node.Time, cancellation);
            }
        }));
    }

    private static HostPort AddressOf(NodeRecord machine) => new(machine.Endpoints.Host, machine.Endpoints.RespPort);

    private bool IsSelf(NodeRecord machine) => machine.Id == node.Cluster.Self;

    private async Task<bool> HasStateAsync(NodeRecord machine, string? wanted, CancellationToken cancellation)
    {
        if (IsSelf(machine))
        {
            return State() == wanted;
        }

        if (node.Cluster.HealthOf(machine.Id).State == NodeLiveness.Dead)
        {
            return true;
        }

        var dialer = node.Security.Tls?.Dialer;
        if (await PeerQuery.FieldsAsync(AddressOf(machine), dialer, AskPatience, node.Time, cancellation) is not { } told)
        {
            return false;
        }

        var ignoresMarks = PeerQuery.LevelOf(told) < PortableSettings.Level;
        return ignoresMarks || told.GetValueOrDefault(Field) == wanted;
    }

    private string? State()
    {
        var (topology, servers) = (node.Cluster.Topology, node.Probes.AllKeys);

        // Reading a view brings it up to date.
        var closed = servers.Where(server => server.Member.View.RestoreRefusal is not null).ToList();
        if (topology.SettingOf(PortableSettings.RestoreKey) is null)
        {
            return null;
        }

        if (_keys is not { } keys || !ReferenceEquals(keys.Settings, topology.Settings))
        {
            // This waits for slot locks, which the thread of a command must not do.
            _keys = keys = new(topology.Settings, Task.Run(() => closed.ForEach(server => server.Store.Settle())));
        }

        return keys.Done.IsCompleted && !node.Role.HasWritesToRestored ? Closed : Draining;
    }

    /// <summary>Waits for the commands that began before these settings.</summary>
    private sealed record KeyDrain(IReadOnlyList<Setting> Settings, Task Done);
}
