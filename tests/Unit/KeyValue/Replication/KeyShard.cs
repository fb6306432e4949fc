using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Unit.Replication;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>Three replication cores over real keys and WALs, on one wire whose bytes are counted. Node 0 leads first.</summary>
internal sealed class KeyShard : IDisposable
{
    public const int ValueBytes = 1000, SegmentBytes = 100_000;
    private const int StepMs = 20;

    private readonly Func<MemoryDisk, Copy> _open;
    private readonly Prng _random = new(1);
    private int _written;

    public KeyShard(Func<KeyStorageOptions, KeyStorageOptions>? adjust = null)
    {
        _open = disk => Copy.Open(disk, backlogBytes: 40_000, adjust: options =>
            (adjust?.Invoke(options) ?? options) with { SegmentBytes = SegmentBytes });
        var settings = new ReplicaInput.Settings(AckKind.Received);
        Copies = [.. Enumerable.Range(0, 3).Select(_ => _open(new MemoryDisk()))];
        Bench = new ReplicaBench(3, new() { UsesPromises = true }, node => Copies[node].Replica, settings) { Loses = Carry };
        Bench.Commit(view => view with { MinCopies = 2 });
        Elect(0, 0, 1, 2);
    }

    public List<Copy> Copies { get; }

    public ReplicaBench Bench { get; }

    public int Primary { get; private set; }

    /// <summary>The nodes that neither send nor receive.</summary>
    public HashSet<int> CutOff { get; } = [];

    public long BytesPerSecond { get; set; } = 2_000_000;

    /// <summary>Bytes of records and snapshots that each node has been sent over a working link.</summary>
    public long[] Received { get; } = new long[3];

    public ReplicaStatus this[int node] => Bench.Nodes[node].Status();

    public void Elect(int winner, params int[] set)
    {
        int[] reached = [.. Enumerable.Range(0, 3).Except(CutOff)];
        Bench.Commit(view => view with { IsElecting = true, Epoch = Bench.Version }, reached);
        Bench.Commit(
            view => view with { IsElecting = false, Primary = ReplicaBench.Id(winner), ReplicaSet = [.. set.Select(ReplicaBench.Id)] },
            reached);
        Primary = winner;
        Copies[winner].Replica.Acked(ulong.MaxValue);
        Copies[winner].Server.Gate.Lease(long.MaxValue);
        Copies[winner].Server.Gate.Open(Bench.View.Epoch);
        Pass(200);
    }

    /// <summary>Writes the next of so many keys, round and round, on the primary unless another node is named.</summary>
    public void Write(int count, int keys, int? node = null)
    {
        var copy = Copies[node ?? Primary];
        for (; count > 0; count--)
        {
            Assert.Equal("+OK\r\n", copy.Session.Call("SET", $"k{_written++ % keys}", $"{_random.Next()}".PadRight(ValueBytes, 'v')));
            copy.Server.Member.CommitLog();
        }
    }

    /// <summary>Takes a snapshot of its own, which lets the WAL go.</summary>
    public void Save(int node)
    {
        Assert.True(Copies[node].Storage.Snapshots.TryStart(isRewrite: true, out var saved) && saved.Result);
        Copies[node].Pump();
    }

    /// <summary>The node starts again with an empty disk, outside the replica set.</summary>
    public void Wipe(int node)
    {
        Copies[node].Dispose();
        Copies[node] = _open(new MemoryDisk());
        Bench.Boot(node);
        Bench.SetReplicaSet([.. Enumerable.Range(0, 3).Where(other => other != node)]);
        Received[node] = 0;
    }

    public void Pass(int milliseconds)
    {
        for (; milliseconds > 0; milliseconds -= StepMs)
        {
            Bench.Budget = Math.Min(0, Bench.Budget) + (BytesPerSecond * StepMs / 1000);
            Bench.Pass(StepMs, jobs: false);
            Bench.Story.Clear();
            foreach (var (node, copy) in Copies.Index())
            {
                copy.Pump();
                while (copy.Inputs.TryTake(out var input))
                {
                    Bench.Hand(node, input);
                }
            }
        }
    }

    public void AssertLevel(int node)
    {
        Assert.Equal(Copies[Primary].Log.LastLsn, Copies[node].Log.LastLsn);
        Assert.Equal(Copies[Primary].Contents(), Copies[node].Contents());
        Assert.Null(this[node].Regaining);
    }

    public void Dispose() => Copies.ForEach(copy => copy.Dispose());

    private bool Carry(int from, int to, ReplicaMessage message)
    {
        var isLost = CutOff.Contains(from) || CutOff.Contains(to);
        Received[to] += isLost ? 0 : message switch
        {
            ReplicaMessage.Records records => records.Bytes.Length,
            ReplicaMessage.SnapshotPart part => part.Bytes.Length,
            _ => 0,
        };
        return isLost;
    }
}
