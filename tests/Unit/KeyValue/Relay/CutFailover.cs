using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>
/// Three members and one relayed client, without sockets. The test decides which records and which reply bytes
/// survive each primary. Members take over in the order of their numbers.
/// </summary>
internal sealed class CutFailover : IDisposable
{
    private readonly List<(Copy Copy, ScriptedCluster Cluster)> _members = [];
    private readonly StringBuilder _heard = new();
    private RelayLedger _ledger = null!;
    private CommandLoop _link = null!;
    private LoopState _state;
    private byte[] _input = [];
    private int _primary;

    public CutFailover(ReplicationMode mode = ReplicationMode.Quorum)
    {
        for (var self = 0; self < 3; self++)
        {
            var cluster = new ScriptedCluster(3) { SelfIndex = self }.Upgraded();
            cluster.Assign(0, 0, HashSlot.Count - 1);
            cluster.Follow(1, 0);
            cluster.Follow(2, 0);
            var shard = cluster.Topology.ShardOf(cluster.Ids[0])!;
            cluster.Commit(request => new TopologyCommand.ChangeReplicaSet(
                request, shard.Id, shard.ConfigVersion, [.. cluster.Ids.Order()], mode));
            cluster.SetStandalone(true);
            _members.Add((Copy.Open(new MemoryDisk(), Clock, appendOnly: false, backlogBytes: 64 << 20, cluster: cluster), cluster));
        }

        Lead();
        Replicate();
        Assert.True(Connect(KeepRequest.New()));
    }

    public FakeClock Clock { get; } = new();

    public Copy Primary => _members[_primary].Copy;

    public Copy Next => _members[_primary + 1].Copy;

    /// <summary>All that the client has got.</summary>
    public string Heard => _heard.ToString();

    public bool IsClosed => _state is LoopState.Abort or LoopState.Closing;

    /// <summary>The bytes that the primary has not sent, with their checkpoints.</summary>
    public int Unsent => _link.Client.Output.Length;

    public int Unreplicated => (int)(Primary.Log.LastLsn - Next.Log.LastLsn);

    /// <summary>The commands run, and their replies stay at the primary.</summary>
    public void Send(params string[] commands) => Send(commands.Select(command => command.Split(' ')));

    public void Send(IEnumerable<string[]> commands) =>
        Send(Encoding.Latin1.GetBytes(string.Concat(commands.Select(RespSession.Encode))));

    /// <summary>Runs commands as they would without a fault, and returns their replies.</summary>
    public string Call(params string[] commands)
    {
        Send(commands);
        return Finish();
    }

    /// <summary>Returns what the client has got since the last call.</summary>
    public string Finish()
    {
        do
        {
            Replicate();
            Deliver();
            Run();
        }
        while (Unsent > 0 && !IsClosed);

        var heard = Heard;
        _heard.Clear();
        return heard;
    }

    public void Replicate(int records = int.MaxValue)
    {
        Primary.Server.Member.CommitLog();
        foreach (var (copy, _) in _members.Skip(_primary + 1))
        {
            var (next, last) = (copy.Log.LastLsn + 1, Math.Min(Primary.Log.LastLsn, copy.Log.LastLsn + (ulong)records));
            Assert.True(next > last || Primary.Log.Visit(
                ref next, last, int.MaxValue, (lsn, record) => Assert.True(copy.Replica.Append(lsn, record))));
            copy.Replica.Commit();
        }
    }

    /// <summary>The primary sends its output, of which the relay gets so many bytes.</summary>
    public void Deliver(int bytes = int.MaxValue)
    {
        var output = _link.Client.Output.Written;
        if (Math.Min(bytes, output.Length) is > 0 and var count)
        {
            _heard.Append(Encoding.Latin1.GetString(_ledger.Received(output[..count])));
        }

        _link.Client.Sent(output.Length);
    }

    /// <summary>The primary ends, and the relay goes to the next. False if it closes the client instead.</summary>
    public bool FailOver()
    {
        _heard.Append(Encoding.Latin1.GetString(_ledger.Received([])));
        _primary++;
        _members.ForEach(member => member.Cluster.Promote(_primary));
        Lead();
        if (_ledger.Decide(wasStopped: false) is not LinkEnd.Move move || !Connect(move.Keep))
        {
            return false;
        }

        Send(move.Input);
        return !IsClosed;
    }

    /// <summary>The primary's periodic work, and what it has to tell the relay then.</summary>
    public void Tick()
    {
        Primary.Server.Tick();
        _link.Client.TakeMail();
    }

    public void Dispose() => _members.ForEach(member => member.Copy.Dispose());

    private void Lead()
    {
        var (copy, cluster) = _members[_primary];
        copy.Lead(cluster.Topology.ClusterId, cluster.Topology.ShardOf(cluster.Self)!.Epoch + 1);
        copy.Server.Member.CommitLog();
    }

    private bool Connect(KeepRequest keep)
    {
        _link = Primary.Server.Open("127.0.0.1:50000", "127.0.0.1:7000", () => { });
        _link.Client.Parking.Completions = TaskCreationOptions.None;
        Primary.Server.Clients.Add(_link.Client);
        var self = _members[_primary].Cluster.Self;
        _input = new Preamble(self, Preamble.NoProof, "127.0.0.1:1", "127.0.0.1:2", false, keep.Now(Clock)).Encode();
        _state = LoopState.Hungry;
        Run();
        var output = _link.Client.Output.Written;
        var line = Encoding.Latin1.GetString(output[..(output.IndexOf((byte)'\n') + 1)]);
        _link.Client.Sent(line.Length);
        _ledger = new(keep, Acceptance.Parse(line.TrimEnd()), Clock);
        return line[0] == '+';
    }

    private void Send(byte[] bytes)
    {
        _ledger.Sending(bytes);
        _input = [.. _input, .. bytes];
        Run();
    }

    private void Run()
    {
        do
        {
            if (IsClosed || (_state == LoopState.Deferred && !_link.IsWorkDone))
            {
                return;
            }

            if (_state == LoopState.Deferred)
            {
                _link.Resume();
            }

            var start = 0;
            _state = _link.Run(_input, ref start, _input.Length);
            _input = _input[start..];
        }
        while (_state is LoopState.Full or LoopState.Deferred);
    }
}
