using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Trefoil.Hosting.Gossip;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Cluster;

/// <summary>Finds the members that this node cannot reach. Sends nothing while all of them respond.</summary>
/// <remarks>SWIM alone hides a broken link, because it falls back to probing through other members.</remarks>
internal sealed class LinkWatch(
    ConsensusClusterSource source, SwimDriver swim, TimeSpan probeTimeout, ILogger log, TimeProvider time)
    : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Long enough for TCP to retransmit a lost SYN, which it does after a second.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1.5);

    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<NodeId, (Link Link, Task<SocketError>? Test)> _links = [];
    private readonly ConcurrentDictionary<NodeId, bool> _doubted = [];
    private Task _running = Task.CompletedTask;

    /// <summary>The primaries with which this node's replicas have lost contact. SWIM would notice later.</summary>
    public required Func<IEnumerable<NodeId>> MissedPrimaries { get; init; }

    /// <summary>Schedules a test of the link to a member. Any thread.</summary>
    public void Doubt(NodeId member) => _doubted.TryAdd(member, true);

    /// <summary>On a thread of its own: each tick of a timer would wake several threads of an idle node.</summary>
    public void Start() => Priorities.Run(WorkPriority.Critical, () => _running = Task.Factory.StartNew(
        Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private void Run()
    {
        Thread.CurrentThread.Name = "link-watch";
        while (!_stop.Token.WaitHandle.WaitOne(Interval))
        {
            Look(source.Topology, swim.Elapsed);
        }
    }

    private void Look(Topology topology, TimeSpan now)
    {
        foreach (var gone in _links.Keys.Where(id => topology.Find(id) is null).ToList())
        {
            _links.Remove(gone);
            source.SetCutOff(gone, false);
        }

        var contacts = swim.Snapshot.Contacts.ToDictionary(contact => contact.Id);
        var missed = MissedPrimaries().Select(topology.MachineOf).ToList();
        foreach (var member in topology.Machines.Where(member => member.Id != source.Self))
        {
            var (link, test) = _links.TryGetValue(member.Id, out var known) ? known : (new(), null);
            if (test is { IsCompleted: true })
            {
                link.EndTest(now, test.IsCompletedSuccessfully ? test.Result : SocketError.SocketError);
                test = null;
                Publish(member, link.IsBroken);
            }

            // An answer that took longer than the timeout may have come through another member.
            var (_, sent, heard) = contacts.GetValueOrDefault(member.Id);
            var isDoubted = _doubted.TryRemove(member.Id, out _) || (heard >= sent ? heard : now) - sent >= probeTimeout
                || (missed.Count > 0 && (topology.IsStandalone() || missed.Contains(member.Id)));
            if (test is null && link.BeginTest(now, source.LivenessOf(member.Id), isDoubted, heard))
            {
                test = TestAsync(member.Endpoints);
            }

            _links[member.Id] = (link, test);
        }
    }

    private void Publish(NodeRecord member, bool isBroken)
    {
        if (source.SetCutOff(member.Id, isBroken))
        {
            var address = new HostPort(member.Endpoints.Host, member.Endpoints.RpcPort).ToString();
            (isBroken ? NodeLog.LinkDown : (Action<ILogger, string>)NodeLog.LinkUp)(log, address);
        }
    }

    /// <summary>Connects to <c>rpc_port</c>, whose thread only accepts. Any of the host's addresses will do.</summary>
    private async Task<SocketError> TestAsync(NodeEndpoints member)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(member.Host, _stop.Token);
            var outcomes = await Task.WhenAll(addresses.Select(address => ConnectAsync(new(address, member.RpcPort))));
            return outcomes
                .OrderBy(outcome => (outcome != SocketError.Success, outcome != SocketError.ConnectionRefused))
                .FirstOrDefault();
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode;
        }
    }

    private async Task<SocketError> ConnectAsync(IPEndPoint target)
    {
        using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var connecting = OutcomeAsync(socket.ConnectAsync(target));
        await ((Task)connecting).WaitAsync(ConnectTimeout, time, _stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // If this process was the slow side, the kernel already has the result.
        return connecting.IsCompleted || socket.Poll(0, SelectMode.SelectWrite)
            || socket.Poll(0, SelectMode.SelectError)
            ? await connecting
            : SocketError.TimedOut;

        static async Task<SocketError> OutcomeAsync(Task connect)
        {
            await connect.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return connect.IsCompletedSuccessfully ? SocketError.Success
                : (connect.Exception?.InnerException as SocketException)?.SocketErrorCode
                    ?? SocketError.OperationAborted;
        }
    }
}
