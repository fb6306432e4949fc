using System.Net.Sockets;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Keys;

/// <summary>Runs the key members that the topology lists for this node, beside its own.</summary>
/// <remarks>A member enters the topology only once its port was found free, so that no shard waits for it.</remarks>
internal sealed class HostedMembers(
    NodeContext node, ControlHosting control, KeyValueServer own, Prng random, Action stopRequested) : IAsyncDisposable
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly WakeSignal _changed = new();
    private volatile Running[] _running = [];
    private volatile StartFailure? _failure;
    private volatile bool _wasReset;
    private StartFailure? _portProblem; // of a member that is not listed yet, and so holds nothing
    private List<int> _offered = [];
    private uint _starts;
    private Task _following = Task.CompletedTask;

    private ConsensusClusterSource Source => control.Source;

    public string? Unready() => _failure?.Message ?? _running.Where(each => each.Member.IsCatchingUp)
        .Select(each => $"the replica on port {each.Member.Server.Settings.Port} is catching up with its primary")
        .FirstOrDefault();

    /// <summary>Starts those that are known. Later ones that fail are logged, and tried again.</summary>
    public async Task<StartFailure?> StartAsync()
    {
        // A node that is still alone checks the ports that three machines would need.
        var shards = Source.Topology.Machines.Count <= 1 ? node.Config.Shards : "";
        var failure = await FollowAsync(shards.Length == 0 ? 1 : KeyMembers.MembersFor(shards, machines: 3))
            ?? (shards.Length == 0 ? null : _portProblem);
        if (failure is null)
        {
            Source.TopologyChanged += _changed.Set;
            Source.PeerLost += _changed.Set;
            Source.WasReset += ForgetStores;
            _following = Task.Run(KeepFollowingAsync);
        }

        return failure;
    }

    public async ValueTask DisposeAsync()
    {
        Source.TopologyChanged -= _changed.Set;
        Source.PeerLost -= _changed.Set;
        Source.WasReset -= ForgetStores;
        await _stop.CancelAsync();
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_running.Select(each => Task.Run(() => StopAsync(each.Stops))));
        _stop.Dispose();
    }

    private static async Task StopAsync(Stack<Func<ValueTask>> stops)
    {
        while (stops.TryPop(out var stop))
        {
            await stop();
        }
    }

    private void ForgetStores()
    {
        _wasReset = true;
        _changed.Set();
    }

    private async Task KeepFollowingAsync()
    {
        for (string? logged = null; ;)
        {
            var changed = _changed.Reset();
            var toRebuild = Source.Topology.MembersToRebuild(id => Source.LivenessOf(id) == NodeLiveness.Dead);
            var lacksRoom = toRebuild > 0 && !SpareRoom.Exists(node.Probes.AllKeys, node.Status.Room.Disk.Spare);
            own.Member.Published.Set(NodeSettings.NoSpareRoom, lacksRoom ? "yes" : "");
            _failure = await FollowAsync(members: lacksRoom ? 1 : toRebuild);
            var failure = _failure ?? _portProblem;
            if (failure is not null && failure.Message != logged)
            {
                KeyNotices.Warning(node.Log, $"a key member cannot start: {failure.Message}");
            }

            logged = failure?.Message;
            var isSettled = failure is null && toRebuild == 0;
            await (isSettled ? changed : Task.WhenAny(changed, Task.Delay(Retry, node.Time))).WaitAsync(_stop.Token);
        }
    }

    /// <summary>Stops and starts members as the topology says, and offers ports for at least so many.</summary>
    private async Task<StartFailure?> FollowAsync(int members)
    {
        var (wasReset, topology) = (_wasReset, Source.Topology);
        var listed = topology.MembersOn(Source.Self).Where(member => member.IsHosted).ToList();
        foreach (var gone in _running.Where(each => !listed.Exists(member => member.Id == each.Record.Id)))
        {
            Publish([.. _running.Except([gone])]);
            await StopAsync(gone.Stops);
        }

        try
        {
            if (wasReset)
            {
                DeleteStoresExcept(listed);
                _wasReset = false;
            }

            foreach (var member in listed.Where(member => _running.All(each => each.Record.Id != member.Id)))
            {
                if (await StartAsync(member, topology) is { } failure)
                {
                    return failure;
                }
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or UnknownFormat)
        {
            return StartFailure.Failed($"data_dir '{node.Config.DataDir}' cannot be used: {error.Message}");
        }

        var highest = listed.Count == 0 ? 0 : listed[^1].Ordinal;
        _portProblem = OfferPorts(Math.Max(highest, Math.Max(members, topology.MembersNeeded()(Source.Self)) - 1));
        return null;
    }

    private async Task<StartFailure?> StartAsync(NodeRecord record, Topology topology)
    {
        if (PortProblem(record.Ordinal) is { } problem)
        {
            return problem;
        }

        var (source, stops) = (new HostedClusterSource(Source, record, control.Roles), new Stack<Func<ValueTask>>());
        var start = new MemberStart(source, new Keyspace(), topology, PortsOf(record.Ordinal)!.Value.Bound, control)
        {
            Hosted = record.Id,
            Host = own,
            FirstNumber = _starts++ << 24,
        };
        try
        {
            var (member, failure) = KeyMember.Open(node, start, random, stopRequested, stops);
            if (member is null)
            {
                return failure;
            }

            var listener = await RespListener.StartAsync(member.Server, node.Endpoint(start.Port), _stop.Token);
            stops.Push(listener.DisposeAsync);
            Publish([.. _running, new(record, member, stops)]);
            KeyNotices.MemberStarted(node.Log, record.Id.ToString(), start.Port);
            stops = [];
            return null;
        }
        finally
        {
            await StopAsync(stops);
        }
    }

    private void Publish(Running[] running) =>
        (_running, node.Probes.HostedKeys) = (running, Array.ConvertAll(running, each => each.Member.Server));

    private StartFailure? OfferPorts(int count)
    {
        var (ports, problem) = (new List<int>(), (StartFailure?)null);
        for (var ordinal = 1; ordinal <= count && (problem = PortProblem(ordinal)) is null; ordinal++)
        {
            ports.Add(PortsOf(ordinal)!.Value.Announced);
        }

        if (!ports.SequenceEqual(_offered) && control.Control.Post(new ControlInput.CanHost(ports)))
        {
            _offered = ports;
        }

        return problem;
    }

    private (int Bound, int Announced)? PortsOf(int ordinal) => MemberPorts.Of(node.Config, ordinal);

    private StartFailure? PortProblem(int ordinal)
    {
        if (PortsOf(ordinal) is not var (port, _))
        {
            return StartFailure.Configuration(
                $"this node needs a port for its shard number {ordinal + 1}: list at least {ordinal} in member_ports");
        }

        try
        {
            if (_running.All(each => each.Record.Ordinal != ordinal))
            {
                var endpoint = node.Endpoint(port);
                using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                probe.Bind(endpoint);
            }

            return null;
        }
        catch (SocketException error)
        {
            return node.PortFailure("member_ports", port, new IOException(error.Message));
        }
    }

    /// <summary>Only after CLUSTER RESET: at other times the topology may be too old to list a member.</summary>
    private void DeleteStoresExcept(List<NodeRecord> listed)
    {
        var root = new DirectoryInfo(Path.Combine(node.Config.DataDir, ModelStore.MembersFolder));
        foreach (var store in root.Exists ? root.GetDirectories() : [])
        {
            if (NodeId.TryParse(store.Name, out var id) && !listed.Exists(member => member.Id == id))
            {
                store.Delete(recursive: true);
            }
        }
    }

    private sealed record Running(NodeRecord Record, KeyMember Member, Stack<Func<ValueTask>> Stops);
}
