using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Replication;

/// <summary>Adapts the keyspace and its WAL to the replication core.</summary>
/// <remarks>The core's driver calls it from one thread at a time, concurrently with commands. Snapshots are written,
/// verified and loaded on other threads, which report back by an input. A disk failure ends the process.</remarks>
internal sealed class KeyReplica : IReplicatedLog, IRecoverableLog, IDisposable
{
    private readonly KeyValueServer _server;
    private readonly Keyspace _keys;
    private readonly KeyLog _log;
    private readonly OutgoingSnapshots _outgoing;
    private readonly IncomingSnapshot _incoming;
    private readonly KeyReplacer _replacer;
    private readonly StoredRecords _stored;
    private readonly Action<ReplicaInput> _post;

    /// <summary>Wraps the store of <paramref name="server"/>, which needs a <see cref="KeyStorage"/>.</summary>
    /// <param name="server">Opened with <see cref="KeyStorageOptions.Follows"/>; its gate never opened yet.</param>
    /// <param name="post">Passes an input to the core, from any thread.</param>
    /// <param name="run">Runs a named job; null gives each a thread.</param>
    public KeyReplica(KeyValueServer server, Action<ReplicaInput> post, Action<string, Action>? run = null)
    {
        run ??= OnThread;
        var storage = server.Storage ?? throw new ArgumentException("Without a storage there is no log.", nameof(server));
        (_server, _keys, _log) = (server, server.Store, storage.Log);
        _log.BacklogLimit = server.Member.BacklogBytes;
        _outgoing = new OutgoingSnapshots(storage, _keys, server.Time, post, run);
        _incoming = new IncomingSnapshot(storage.Disk, storage.Room, server.Memory, run);
        _replacer = new KeyReplacer(storage, _keys, server.Memory, server.DiskFailed, post, run);
        _stored = new StoredRecords(storage, run, () => post(new ReplicaInput.Appended()));
        _post = post;
        server.Replication.Awaited = () => post(new ReplicaInput.CopiesAwaited());
        _log.Commit();
    }

    /// <summary>Whether the shard has other members, which turns on the backlog (repl-backlog-size).</summary>
    public bool HasPeers
    {
        get => _log.KeepsBacklog;
        set => _log.KeepsBacklog = value;
    }

    /// <summary>Whether records are written to disk. False with <c>appendonly no</c>.</summary>
    public bool IsLogged => _log.IsWritten;

    /// <summary>Syncs after every commit, so <c>durable</c> acks do not wait for <c>everysec</c>'s timer.</summary>
    public bool SyncsAtOnce
    {
        get => _log.SyncsAtOnce;
        set => _log.SyncsAtOnce = value;
    }

    /// <inheritdoc/>
    public ulong FirstLsn => _log.FirstLsn;

    /// <inheritdoc/>
    public ulong LastLsn => _log.CommittedLsn;

    ulong IReplicatedLog.WrittenLsn => _log.WrittenLsn;

    bool IReplicatedLog.SyncsBeforeReplies => _log is { IsWritten: true, Policy: SyncPolicy.Always };

    AckMark IReplicatedLog.Mark
    {
        get => _server.Storage!.Mark.Mark;
        set => Guarded(() => _server.Storage!.Mark.Mark = value);
    }

    /// <inheritdoc/>
    /// <remarks>0 without a WAL file (<c>appendonly no</c>), because nothing is durable then.</remarks>
    public ulong DurableLsn => _log.DurableLsn;

    /// <inheritdoc/>
    public ulong ConsistentLsn => _log.ConsistentLsn;

    /// <inheritdoc/>
    public EpochHistory History => _log.History;

    IRecoverableLog IReplicatedLog.Recovery => this;

    ulong IRecoverableLog.FirstStoredLsn => _stored.FirstLsn;

    string? IRecoverableLog.Problem => _incoming.Problem ?? _replacer.Problem;

    CommitMark IRecoverableLog.CommitMark => _log.CommitMark;

    DivergedTail? IRecoverableLog.Tail { get => _replacer.Tail; set => _replacer.Tail = value; }

    internal KeyLog Log => _log;

    /// <summary>Sets a non-blocking callback, run on any thread, for record commits, writes and syncs.</summary>
    public void OnAppended(Action appended) => _log.Appended = appended;

    /// <summary>Releases replies that need records up to this LSN; all for <see cref="ulong.MaxValue"/>.</summary>
    public void Acked(ulong lsn) => _log.Acked(lsn);

    /// <summary>Closes the gate and waits for running commands. Nothing changes until it reopens.</summary>
    public void Pause()
    {
        _server.Gate.Close();
        _keys.Settle();
        Commit();
    }

    /// <inheritdoc/>
    public LogCursor Read(LogCursor from, int maxBytes, ByteWriter target) =>
        _log.Read(from, maxBytes, target) is var to && to != from ? to : _stored.Read(from, maxBytes, target);

    bool IRecoverableLog.Prepare(ulong lsn) => lsn >= _log.FirstLsn || _stored.Prepare(lsn);

    void IRecoverableLog.Keep(LogNeeds needs)
    {
        _log.Keep(needs);
        if (needs.Connected >= _log.FirstLsn)
        {
            _stored.Forget();
        }
    }

    ulong IRecoverableLog.BeginStream(ulong transfer)
    {
        HasPeers = true;
        return _outgoing.BeginStream(transfer);
    }

    StreamExtent? IRecoverableLog.Advance(ulong transfer, long acknowledged) => _outgoing.Advance(transfer, acknowledged);

    string? IRecoverableLog.RefusalOf(long length, long received) => _incoming.RefusalOf(length, received);

    void IRecoverableLog.Rewind(ulong number, ulong lsn) => _replacer.Rewind(number, lsn);

    /// <inheritdoc/>
    public ulong BeginEpoch(ClusterId cluster, ulong epoch) => Guarded(() =>
    {
        _incoming.Discard();
        var wasHalf = !_log.IsConsistent;
        var lsn = _keys.BeginEpoch(cluster, epoch);
        _log.CommitAll();
        if (wasHalf && !_log.IsWritten)
        {
            _server.Storage!.Snapshots.TryStart(isRewrite: false, out _); // Without a log the next start would find the half copy again.
        }

        _server.Import!.Run();
        return lsn;
    });

    /// <inheritdoc/>
    /// <remarks>Also deposes the gate, as the past term's writes may be lost, and ends waits for records.</remarks>
    public void Follow()
    {
        if (_log.IsFollowing)
        {
            return;
        }

        _stored.Forget();
        _server.Gate.Depose();
        _keys.Follow();
        _server.Blocked.EndWaits();
    }

    /// <inheritdoc/>
    public bool Append(ulong lsn, ReadOnlySpan<byte> record)
    {
        try
        {
            if (!_keys.Append(lsn, record))
            {
                return false;
            }

            ReadyKeys.ServeWoken(_server.Member);
            return true;
        }
        catch (IOException failure)
        {
            _server.DiskFailed(failure);
            throw;
        }
    }

    void IReplicatedLog.Retain(ulong lsn) => _log.Retain(lsn);

    bool IReplicatedLog.IsGathering => _log.Batch.IsGathering;

    void IReplicatedLog.LimitSyncs(ulong lsn) => _log.LimitSyncs(lsn);

    int IReplicatedLog.Prefetch(ReadOnlySpan<byte> framed) => RecordPrefetch.Run(_keys, framed);

    string IReplicatedLog.Refused => _keys.Refused;

    bool IReplicatedLog.HasRoom =>
        _log.WaitingBytes < _log.MaxWaitingBytes / 2 && _server.Memory.MayCopyMore() && _server.Disk.MayCopyMore;

    /// <inheritdoc/>
    public void Commit() => Guarded(() =>
    {
        _incoming.Discard(); // Records have taken the place of a snapshot that was broken off.
        _log.CommitAll();
        return true;
    });

    /// <inheritdoc/>
    public bool MakeDurable() => _log.MakeDurable();

    /// <inheritdoc/>
    public int ReadSnapshot(ulong transfer, long offset, int maxBytes, ByteWriter target) => _outgoing.Read(transfer, offset, maxBytes, target);

    /// <inheritdoc/>
    public void DropSnapshot(ulong transfer) => _outgoing.Drop(transfer);

    /// <inheritdoc/>
    public void Receive(ulong transfer, long offset, ReadOnlySpan<byte> part)
    {
        if (!_replacer.IsBusy)
        {
            _incoming.Receive(transfer, offset, part);
        }
    }

    /// <inheritdoc/>
    public void Install(ulong transfer)
    {
        if (!_replacer.IsBusy && _incoming.Take(transfer) is { } file)
        {
            _replacer.Install(transfer, file);
        }
        else
        {
            _post(new ReplicaInput.Installed(transfer, false));
        }
    }

    /// <summary>Stops work in progress. The core must not be called afterwards.</summary>
    public void Dispose()
    {
        _log.Appended = null;
        _outgoing.Dispose();
        _replacer.Dispose();
        _incoming.Dispose();
    }

    private T Guarded<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (IOException failure)
        {
            _server.DiskFailed(failure);
            throw;
        }
    }

    private static void OnThread(string name, Action action) =>
        new Thread(() => action()) { IsBackground = true, Name = name }.StartAs(WorkPriority.Critical);
}
