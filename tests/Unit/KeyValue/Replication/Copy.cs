using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Settings;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Commands;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Trefoil.Unit.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>One copy of a shard's keys: store, log, server and what the core of replication would call. The test is the core, and the log's thread.</summary>
internal sealed class Copy : IDisposable
{
    private const string Payload = "\0\u0003abc\u000A\0";
    private static readonly string[] Tags = ["a", "b", "c", "d", "e", "f"];
    private readonly FakeClock _clock;

    private Copy(MemoryDisk disk, FakeClock clock, KeyStorage storage, Keyspace keys, long backlogBytes,
        ScriptedCluster cluster, long memoryRoom)
    {
        (Disk, _clock, Storage, Keys) = (disk, clock, storage, keys);
        storage.Log.Wanted = Pump;
        Server = new KeyValueServer(
            keys, cluster, clock,
            new ServerSettings { ReplicationBacklogBytes = backlogBytes, SavePoints = [], MemoryRoom = memoryRoom },
            new Prng(1), storage)
        {
            Gate = new ServingGate(),
            DiskFailed = _ => { },
        };
        Replica = new KeyReplica(Server, Inputs.Add, Start) { HasPeers = true };
        Session = new RespSession(cluster, Server);
    }

    public MemoryDisk Disk { get; }

    public KeyStorage Storage { get; }

    public Keyspace Keys { get; }

    public KeyValueServer Server { get; }

    public KeyReplica Replica { get; }

    public RespSession Session { get; }

    /// <summary>What the copy told its core.</summary>
    public BlockingCollection<ReplicaInput> Inputs { get; } = [];

    /// <summary>Snapshots are written beside the test, not within the call.</summary>
    public bool HasThreads { get; set; }

    /// <summary>False lets no time pass for the WAL thread, so that it syncs only what it must.</summary>
    public bool IsSyncDue { get; set; } = true;

    public KeyLog Log => Storage.Log;

    /// <summary>The newest record that any slot has. The log must reach it to be consistent.</summary>
    public ulong NewestSlotLsn => Enumerable.Range(0, Tables.Count).Max(slot => Keys.ExistingTable(slot)?.LastLsn ?? 0);

    public static Copy Open(MemoryDisk disk, FakeClock? clock = null, bool appendOnly = true, long backlogBytes = 1 << 20, SyncPolicy policy = SyncPolicy.EverySecond,
        ScriptedCluster? cluster = null, Func<KeyStorageOptions, KeyStorageOptions>? adjust = null)
    {
        var keys = new Keyspace();
        clock ??= new FakeClock();
        var options = new KeyStorageOptions { SegmentBytes = 20_000, AppendOnly = appendOnly, Sync = policy, Follows = true };
        options = adjust?.Invoke(options) ?? options;
        var opened = KeyStorage.Open(new GatedDisk(disk), options, keys, new Prng(disk.Calls == 0 ? 1 : (ulong)disk.Calls), clock);
        Assert.True(opened is KeyStorageResult.Opened, (opened as KeyStorageResult.Refused)?.Refusal);
        return new Copy(disk, clock, ((KeyStorageResult.Opened)opened).Storage, keys,
            backlogBytes, cluster ?? RespSession.Whole().Upgraded(), options.MemoryRoom);
    }

    /// <summary>A READONLY client of a further server over these keys, which the topology shows as a replica. Dispose both.</summary>
    public RespSession ReadAsReplica()
    {
        var cluster = new ScriptedCluster(2) { SelfIndex = 1 };
        cluster.Assign(0, 0, HashSlot.Count - 1);
        cluster.Follow(1, 0);
        cluster.Join(1);
        var session = new RespSession(cluster, new KeyValueServer(Keys, cluster, Server.Time, new ServerSettings(), new Prng(1)));
        session.Server.Replication.Publish(new ReplicaStatus { Role = ReplicaRole.Replica, Consistent = true }, TimeSpan.Zero);
        session.Call("READONLY");
        return session;
    }

    /// <summary>Becomes the primary of an epoch in which nothing is held.</summary>
    public void Lead(ClusterId cluster, ulong epoch)
    {
        Replica.BeginEpoch(cluster, epoch);
        Replica.Acked(ulong.MaxValue);
        Server.Gate.Lease(long.MaxValue);
        Server.Gate.Open(epoch);
    }

    /// <summary>What the log's thread does, until nothing is left.</summary>
    public void Pump()
    {
        while (Log.IsWritten && Log.Begin(IsSyncDue) is { } task)
        {
            task.Run();
            Log.End(task);
        }
    }

    /// <summary>Something changes keys: a command of any kind, time, memory, or all keys go. Ends as a round does.</summary>
    public void Change(Prng random)
    {
        switch (random.Below(40))
        {
            case 0:
                _clock.Advance(TimeSpan.FromMilliseconds(random.Below(300)));
                Keys.ExpireCycle(Server.NowMs, TimeSpan.FromSeconds(1));
                break;
            case 1:
                Keys.EvictOne(random.Below(2) == 0 ? EvictionPolicy.AllKeysLru : EvictionPolicy.VolatileTtl, 5);
                break;
            case 2 when random.Below(10) == 0:
                Session.Call("FLUSHALL");
                break;
            case 3 or 4:
                Session.Call("PEXPIRE", $"{{{Tag(random)}}}{"shlez"[random.Below(5)]}{random.Below(3)}", $"{random.Below(400)}");
                break;
            default:
                Call(WriteSamples.Draw(random, Payload, Tag(random)));
                break;
        }

        Server.Member.CommitLog();
    }

    /// <summary>Everything in the store, expired keys too, in a fixed order.</summary>
    public string Contents()
    {
        var lines = new List<string>();
        Keys.VisitAll(long.MinValue, entry => lines.Add(
            string.Create(CultureInfo.InvariantCulture,
                $"{Encoding.Latin1.GetString(entry.Key)}@{entry.ExpireAtMs} {entry.Type} {ValueText.Of(entry)}")));
        lines.Sort(StringComparer.Ordinal);
        return string.Join('\n', lines);
    }

    /// <summary>The next thing that the copy tells its core.</summary>
    public ReplicaInput Told()
    {
        Assert.True(Inputs.TryTake(out var input, TimeSpan.FromSeconds(20)), "the core was told nothing");
        return input;
    }

    /// <summary>Streams a snapshot as to a replica. The slots from that of {d} on are read after <c>meanwhile</c>.</summary>
    public (ulong CoveredLsn, byte[] Bytes) Snapshot(Action? meanwhile = null)
    {
        var (log, bytes, hadThreads) = ((IRecoverableLog)Replica, new ByteWriter(), HasThreads);
        var covered = log.BeginStream(1);
        HasThreads = true;
        lock (Keys.Table(HashSlot.Of("{d}"u8)))
        {
            log.Advance(1, 0);
            meanwhile?.Invoke();
        }

        Assert.IsType<ReplicaInput.Appended>(Told());
        HasThreads = false;
        for (StreamExtent extent = new(0, 1); bytes.Length < extent.Length;)
        {
            extent = log.Advance(1, bytes.Length)!.Value;
            while (bytes.Length < extent.Available)
            {
                Assert.True(Replica.ReadSnapshot(1, bytes.Length, 2000, bytes) > 0);
            }
        }

        while (Inputs.TryTake(out var grown))
        {
            Assert.IsType<ReplicaInput.Appended>(grown);
        }

        Replica.DropSnapshot(1);
        HasThreads = hadThreads;
        return (covered, bytes.ToArray());
    }

    public void Dispose()
    {
        Session.Dispose();
        Replica.Dispose();
        Server.Dispose();
    }

    private static string Tag(Prng random) => Tags[random.Below(Tags.Length)];

    /// <summary>A command that may wait runs in a transaction, where it does not.</summary>
    private void Call(string[] words)
    {
        var waits = words[0].StartsWith('b') && !words[0].StartsWith("bit", StringComparison.Ordinal);
        if (waits)
        {
            Session.Call("MULTI");
        }

        Session.Call(words);
        if (waits)
        {
            Session.Call("EXEC");
        }
    }

    private void Start(string name, Action action)
    {
        if (HasThreads)
        {
            new Thread(() => action()) { Name = name, IsBackground = true }.Start();
        }
        else
        {
            action();
        }
    }
}
