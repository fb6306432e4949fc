using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>What keeps the keys of a store: recovery at the start, then the log, its thread and the snapshots, sealed at the end.</summary>
/// <remarks>
/// <code>Open: snapshot → records of the log that are newer, slot by slot → the log is attached → changes are recorded</code>
/// Nothing expires while records are applied: a key whose time came had its removal recorded, and one that was made persistent
/// in time must still be there when that record comes.
/// </remarks>
internal sealed class KeyStorage : IDisposable
{
    private const string MissingLog =
        $"{SnapshotFiles.Current} is a snapshot of this cluster, but the WAL that continues it "
        + $"is missing: restore this node from a replica. To import the file instead, name it {SnapshotFiles.Import}.";

    private readonly TimeProvider _time;
    private KeyLogThread? _thread;

    private KeyStorage(IDisk disk, Keyspace keys, KeyLog log, KeyRecovery recovery, TimeProvider time, KeyStorageOptions options)
    {
        Log = log;
        _time = time;
        Disk = disk;
        Mark = new AckMarkFile(disk, options.AppendOnly ? options.PageCache : "");
        Discarded = new DiscardedKeys(disk, keys);
        RunsInPlace = options.Background is not null;
        var affordable = options.MemoryRoom > 0 ? Math.Clamp(options.MemoryRoom / 256, 256 << 10, 4 << 20) : 4 << 20;
        BufferBytes = (int)Math.Clamp(options.SegmentBytes / 16, 512, affordable);
        Snapshots = new Snapshots(disk, keys, log, time, recovery.SnapshotBytes, options.Background ?? OnThread)
        {
            Room = options.Room,
        };
        Room = options.Room;
        Room.SnapshotNeeds += Snapshots.BytesToWrite;
        Recovery = recovery;
    }

    /// <summary>Statistics of the recovery that <see cref="Open"/> ran.</summary>
    public KeyRecovery Recovery { get; }

    /// <summary>The node's data directory.</summary>
    internal IDisk Disk { get; }

    internal DiskRoom Room { get; }

    internal KeyLog Log { get; }

    internal AckMarkFile Mark { get; }

    internal DiscardedKeys Discarded { get; }

    /// <summary>No dedicated threads are used (<see cref="KeyStorageOptions.Background"/>).</summary>
    internal bool RunsInPlace { get; }

    /// <summary>How much of a snapshot or of the WAL one background job prepares for a replica.</summary>
    internal int BufferBytes { get; }

    internal Snapshots Snapshots { get; }

    /// <summary>Syncs of the log that took longer than a second.</summary>
    internal long DelayedSyncs => _thread?.DelayedSyncs ?? 0;

    /// <summary>Recovers the acknowledged writes from the data directory into <paramref name="keys"/>, which must be
    /// empty and not yet in use, and attaches the WAL. <paramref name="random"/> supplies the WAL's salt;
    /// <paramref name="time"/> times the recovery and the sync interval.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static KeyStorageResult Open(IDisk disk, KeyStorageOptions options, Keyspace keys, Prng random, TimeProvider time)
    {
        var started = time.GetTimestamp();
        keys.Clock.Advance(time.GetUtcNow().ToUnixTimeMilliseconds());
        using var workers = new ReplayWorkers(options.Background is not null);
        SnapshotFiles.Forget(disk);
        var isIncoming = disk.Exists(SnapshotFiles.Incoming);
        var limit = options.MemoryRoom > 0 ? new LoadLimit(keys, options.MemoryRoom) : null;
        var snapshot = SnapshotReader.Load(
            disk, isIncoming ? SnapshotFiles.Incoming : SnapshotFiles.Current, keys, workers, limit);
        if (snapshot.Refusal is not null)
        {
            return new KeyStorageResult.Refused(snapshot.Refusal);
        }

        snapshot.Notes.ToList().ForEach(options.Warn);
        var replay = new LogReplay(keys, workers, snapshot, limit);
        var opened = Wal.Open(
            disk, KeyStorageOptions.LogDirectory, WalOptionsOf(disk, options, random),
            isIncoming ? static (_, _, _) => { }
        : replay.Visit);
        if (opened is not WalOpenResult.Opened { Wal: var wal, Recovery: var found })
        {
            return new KeyStorageResult.Refused(((WalOpenResult.Refused)opened).Refusal);
        }

        replay.Finish();
        var wasLogged = !disk.Exists(SnapshotFiles.Unlogged);
        var mayBePlaced = !isIncoming && options.HasPeers && replay.Refusal is null;
        var isAhead = options.AppendOnly && wasLogged && wal.NextLsn <= snapshot.Lsn;
        var lacksLog = mayBePlaced && isAhead && snapshot.History.LastEpoch(options.Cluster) > 0;
        if (mayBePlaced && !lacksLog && IsPlaced(snapshot, replay, options, isAhead))
        {
            // No other replica has these keys. Start empty; KeyImport writes them through the primary.
            wal.Reset(1);
            wal.Dispose();
            SnapshotFiles.Publish(disk, SnapshotFiles.Current, SnapshotFiles.Import);
            keys.Adopt(new Keyspace());
            return Open(disk, options, keys, random, time);
        }

        var gap = lacksLog ? MissingLog : isIncoming ? null : Gap(found, snapshot, replay);
        if ((replay.Refusal ?? TooLarge(limit, options, wal, snapshot) ?? gap) is { } refusal)
        {
            wal.Dispose();
            return new KeyStorageResult.Refused(refusal);
        }

        if (isIncoming)
        {
            // The WAL belongs to the state that this snapshot replaced.
            wal.Reset(snapshot.Lsn + 1);
            SnapshotFiles.Publish(disk, SnapshotFiles.Incoming, SnapshotFiles.Current);
        }

        var log = LogOf(wal, keys, snapshot, replay, limit, options, random);
        SnapshotFiles.MarkUnlogged(disk, !options.AppendOnly);
        keys.Log = log;
        var recovery = new KeyRecovery(
            snapshot.Keys, snapshot.Bytes, snapshot.Lsn, replay.Records, replay.Bytes, found.TornBytes, found.TornAt, keys.Count,
            time.GetElapsedTime(started));
        return new KeyStorageResult.Opened(new KeyStorage(disk, keys, log, recovery, time, options));
    }

    /// <summary>Starts the thread that syncs, rolls and trims the WAL.</summary>
    /// <param name="fatal">Called on a disk failure. Must end the process, so nothing more is acknowledged.</param>
    public void Start(Action<IOException> fatal) => _thread = Log.IsWritten ? new KeyLogThread(Log, _time, fatal) : null;

    /// <summary>Shuts down cleanly: syncs and seals the WAL. The store must not be used afterwards.</summary>
    public void Dispose()
    {
        Room.SnapshotNeeds -= Snapshots.BytesToWrite;
        Snapshots.Dispose();
        _thread?.Dispose();
        try
        {
            Log.Close();
        }
        catch (IOException)
        {
            Mark.NoteDiskFailure();
            throw;
        }

        if (Mark.Mark == AckMark.Unsynced && (Log.IsWritten || Log.Changes == 0))
        {
            Mark.Mark = AckMark.Synced;
        }
    }

    /// <summary>With <c>appendonly no</c>, durably drops the WAL records left by an earlier run.</summary>
    internal void DropLogFiles(ulong nextLsn)
    {
        if (Wal.Open(Disk, KeyStorageOptions.LogDirectory, new WalOptions(), static (_, _, _) => { }) is WalOpenResult.Opened { Wal: var wal })
        {
            wal.Reset(nextLsn);
            wal.Dispose();
        }
    }

    /// <summary>An append never triggers a write or a roll; <see cref="KeyLog"/> schedules both.</summary>
    private static WalOptions WalOptionsOf(IDisk disk, KeyStorageOptions options, Prng random) => new()
    {
        SegmentBytes = options.SegmentBytes,
        RollsByItself = false,
        GroupBytes = int.MaxValue,
        MayPreallocate = true,
        Hold = options.Hold,
        Salt = (uint)random.Next(),
        BeforeTornTailIsCut = () => AckMarkFile.Distrust(disk),
    };

    private static KeyLog LogOf(
        Wal wal, Keyspace keys, SnapshotLoad snapshot, LogReplay replay, LoadLimit? limit, KeyStorageOptions options,
        Prng random)
    {
        var history = Place(wal, snapshot, replay.History, options, random);
        history = limit is { IsExceeded: true } ? Evict(wal, limit, history, options, random) : history;
        var log = new KeyLog(options.AppendOnly ? wal : null, wal.NextLsn)
        {
            Policy = options.Sync,
            MaxWaitingBytes = Math.Clamp(options.MemoryRoom > 0 ? options.MemoryRoom / 16 : long.MaxValue, 4 << 20, 256 << 20),
            Retention = new WalRetention(options.SegmentBytes, () => keys.Bytes, options.Room),
            SavedLsn = snapshot.Lsn,
            Size = replay.Bytes,
            History = history,
            ConsistentLsn = snapshot.LastLsn,
            IsFollowing = options.Follows,
        };
        if (!options.AppendOnly)
        {
            wal.Dispose();
        }

        return log;
    }

    /// <summary>Whether an operator put this snapshot here: another server's file, or a backup that is ahead of the
    /// log.</summary>
    private static bool IsPlaced(SnapshotLoad snapshot, LogReplay replay, KeyStorageOptions options, bool isAhead)
    {
        if (snapshot.IsForeign && replay.HasChanges)
        {
            options.Warn($"{SnapshotFiles.Current} is another server's, and the log was applied on top of it. "
                + "If the file is new, replicas do not get its keys: import it as docs/operating/durability.md says");
        }

        return snapshot.IsForeign ? !replay.HasChanges : snapshot.Keys > 0 && isAhead;
    }

    private static Action OnThread(string name, Action work)
    {
        var thread = new Thread(() => work()) { IsBackground = true, Name = name };
        thread.StartAs(WorkPriority.Critical);
        return thread.Join;
    }

    /// <summary>If logging was off, makes the WAL continue where the snapshot ends. Returns its epochs.</summary>
    private static EpochHistory Place(Wal wal, SnapshotLoad snapshot, EpochHistory history, KeyStorageOptions options, Prng random)
    {
        if (wal.NextLsn <= snapshot.Lsn)
        {
            // The snapshot covers all its records, and LSNs must not be reused.
            wal.Reset(snapshot.Lsn + 1);
        }

        if (wal.NextLsn > snapshot.LastLsn || (snapshot.IsShipped && options.Follows))
        {
            return history;
        }

        // Slots were saved one at a time, and no records cover what the earlier ones missed. No replica was ever in
        // this state, so it gets an epoch of its own that no other replica can share.
        wal.Reset(snapshot.LastLsn + 1);
        history = OwnEpoch(wal, history, random);
        wal.Commit(sync: true);
        return history;
    }

    /// <summary>Appends an epoch record that no other replica shares, so this one diverges from all.</summary>
    private static EpochHistory OwnEpoch(Wal wal, EpochHistory history, Prng random)
    {
        var (cluster, lsn) = (ClusterId.Draw(random), wal.NextLsn);
        wal.Append(EpochRecord.Of(cluster, 0));
        return KeyLog.After(history, cluster, 0, lsn);
    }

    private static EpochHistory Evict(
        Wal wal, LoadLimit limit, EpochHistory history, KeyStorageOptions options, Prng random)
    {
        history = options.Follows ? OwnEpoch(wal, history, random) : history;
        options.Warn($"the stored keys do not fit in memory: those of {limit.Record(wal)} slots were evicted during "
            + "recovery, as maxmemory-policy allows");
        return history;
    }

    /// <summary>A partly synced replica cannot evict: the eviction records would make it look complete.</summary>
    private static string? TooLarge(LoadLimit? limit, KeyStorageOptions options, Wal wal, SnapshotLoad snapshot) =>
        limit is { IsExceeded: true } && (!options.MayEvict || (snapshot.IsShipped && wal.NextLsn <= snapshot.LastLsn))
            ? $"the keys in {KeyStorageOptions.SnapshotDirectory} and {KeyStorageOptions.LogDirectory} need more "
                + $"than the {options.MemoryRoom >> 20} MiB that this process has for them. Nothing was changed. "
                + "Raise the memory limit, or set maxmemory_policy to allkeys-lru if keys may be lost."
            : null;

    /// <summary>A WAL that starts past the snapshot's end is unrelated, unless <see cref="Place"/> began it.</summary>
    private static string? Gap(WalRecovery log, SnapshotLoad snapshot, LogReplay replay) =>
        log.FirstLsn <= snapshot.Lsn + 1
        || (log.FirstLsn <= snapshot.LastLsn + 1 && (log.FirstLsn == log.NextLsn || replay.BeginsWithOwnEpoch))
        ? null
        : $"{KeyStorageOptions.LogDirectory} begins at LSN {log.FirstLsn}, but {SnapshotFiles.Current} covers only up to LSN {snapshot.Lsn}: "
            + "the snapshot is older than the log, or missing. Put the newest snapshot back; without one, "
            + "restore this node from a replica or a backup.";
}
