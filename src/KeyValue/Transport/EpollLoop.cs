using System.Collections.Concurrent;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Server;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Transport;

/// <summary>An epoll event loop. Each round reads ready sockets, runs their commands, then sends all replies, like
/// Redis' ae and beforeSleep.</summary>
/// <remarks>Kestrel reads 4 KiB blocks and flushes a pipe for each, which at pipeline depth 64 costs more than the
/// commands. Here a 64 KiB read is parsed in place, and a connection's replies go out in one send.
/// The first loop also accepts clients and runs the server's tick.</remarks>
internal sealed class EpollLoop : IDisposable
{
    public const int ReceiveBytes = 64 * 1024;

    private const int TickMs = 100;
    private const int DormantTickMs = 500;
    private const int TendMs = 1000;

    // What another thread must wake the loop for: nothing, a post, or also a WAL release.
    private const int Awake = 0;
    private const int Asleep = 1;
    private const int AwaitsLog = 2;

    /// <summary>
    /// After so many flushes, a round leaves backlogs of messages to the next, and polls its clients.
    /// </summary>
    private const int MaxFlushes = 256;

    private readonly KeyValueServer _server;
    private readonly int _index;
    private readonly EpollAcceptor? _acceptor;
    private readonly EpollSet _epoll = new();
    private readonly LoopDialer _dialer;
    private readonly byte[] _shared = GC.AllocateArray<byte>(ReceiveBytes, pinned: true);
    private readonly ConcurrentQueue<(EpollConnection Connection, Posted What)> _posted = new();
    private readonly ConcurrentQueue<EpollConnection> _aborted = new();
    private readonly ConcurrentQueue<Action> _afterRound = new();
    private readonly MuxDialer _relays;
    private readonly List<EpollConnection> _dirty = [];
    private readonly List<EpollConnection> _closing = [];
    private readonly HeldReplies _held;
    private readonly Gathering? _gathering;
    private readonly Queue<EpollConnection> _resuming = [];
    private readonly List<(EpollConnection Connection, Posted What)> _postponed = [];
    private readonly List<Thread> _threads = [];
    private Thread? _writing; // the loop's thread while it commits the log
    private (EpollConnection Connection, int Argument, Action<EpollConnection, int> Run)? _awaitingLock;
    private byte[]? _borrowersBuffer;
    private int _ready;
    private EpollConnection?[] _connections = new EpollConnection?[1024];
    private volatile bool _stopping;
    private volatile bool _hasAborted;
    private int _released;
    private int _sleep;
    private bool _accepting = true;
    private long _nextTend;
    private bool _isDormant;

    public EpollLoop(KeyValueServer server, int index, LoopLock? shared, EpollAcceptor? acceptor)
    {
        (_server, _index, Lock, _acceptor) = (server, index, shared, acceptor);
        _dialer = new(_epoll);
        _relays = new(server.TcpDialer(_dialer.ConnectAsync), server.Time, AfterRound)
        {
            Endorse = () => Endorsement.Of(server.Member),
        };
        DialRelay = _relays.Dial;
        Muxes = new(server, this, index);
        _held = new(shared, Muxes);
        _gathering = server.Store.Log is { } log ? new(log) : null;
        foreach (var listener in acceptor?.Listeners ?? [])
        {
            _epoll.Add(listener, LibC.EpollIn);
        }
    }

    /// <summary>Held while the loop serves a connection or ticks; null if this is the only loop.</summary>
    public LoopLock? Lock { get; }

    public LoopLoan Loan { get; } = new();

    /// <summary>Makes the sockets of the clients that this loop relays.</summary>
    public RelayDialer DialRelay { get; }

    public MuxAcceptor Muxes { get; }

    private bool HasPosts => !_posted.IsEmpty || !_afterRound.IsEmpty;

    private IEnumerable<EpollConnection> Clients => _connections.OfType<EpollConnection>().Concat(Muxes.Clients);

    public void Start()
    {
        lock (_threads)
        {
            _threads.RemoveAll(static thread => !thread.IsAlive);
            _threads.Add(new Thread(Run) { IsBackground = true, Name = _index == 0 ? "resp" : $"resp-{_index}" });
            _threads[^1].StartAs(WorkPriority.Critical);
        }
    }

    /// <summary>From any thread, when the disk hangs: replaces the loop's thread if it is writing the WAL.</summary>
    public void ReplaceIfWriting()
    {
        if (!_stopping && Interlocked.Exchange(ref _writing, null) is not null)
        {
            Start();
        }
    }

    /// <summary>Stops the loop, sends the replies that sockets accept at once, and closes everything.</summary>
    public void Dispose()
    {
        _stopping = true;
        _epoll.Wake();
        lock (_threads)
        {
            _threads.ForEach(static thread => thread.Join());
        }
    }

    /// <summary>Queues work for a connection, run before the round ends. From any thread, under any lock.</summary>
    public void Post(EpollConnection connection, Posted what)
    {
        _posted.Enqueue((connection, what));
        WakeForWork();
    }

    /// <summary>Closes a connection before the round ends. From any thread, under any lock.</summary>
    public void Abort(EpollConnection connection)
    {
        _aborted.Enqueue(connection);
        _hasAborted = true;
        Post(connection, Posted.Close);
    }

    /// <summary>From any thread: more replies may be sent, or a delayed commit is now possible.</summary>
    public void OnReleased()
    {
        Volatile.Write(ref _released, 1);
        if (Interlocked.CompareExchange(ref _sleep, Awake, AwaitsLog) == AwaitsLog)
        {
            _epoll.Wake();
        }
    }

    /// <summary>As <see cref="OnReleased"/>, but the caller sends the replies if that saves waking the loop.</summary>
    public void SendReleased()
    {
        if (!_held.TrySend() || _server.Gate.OwesRequest)
        {
            OnReleased();
        }
    }

    /// <summary>The 64 KiB receive buffer, which the current reader may use until it returns.</summary>
    public byte[] Shared => Loan.IsBorrowed ? _borrowersBuffer ??= new byte[ReceiveBytes] : _shared;

    /// <summary>As <see cref="Shared"/>, for TLS records. Their plaintext always fits in ReceiveBytes.</summary>
    public byte[] Encrypted { get; } = new byte[ReceiveBytes - TlsChannel.RecordBytes];

    /// <summary>As <see cref="Shared"/>, for the pending reads of TLS channels.</summary>
    public byte[] Decrypted { get; } = new byte[ReceiveBytes];

    public void MarkDirty(EpollConnection connection)
    {
        if (!connection.IsDirty)
        {
            connection.IsDirty = true;
            _dirty.Add(connection);
        }
    }

    /// <summary>Holds the connection's replies until the WAL releases them.</summary>
    public void Hold(EpollConnection connection) => _held.Add(connection);

    /// <summary>Runs the connection's remaining commands after other connections have had their turn.</summary>
    public void ResumeNextRound(EpollConnection connection) => _resuming.Enqueue(connection);

    public void Interest(int descriptor, int interest) => _epoll.Modify(descriptor, interest);

    /// <summary>Starts polling a connection that was handed to this loop.</summary>
    public void Add(EpollConnection connection)
    {
        var descriptor = connection.Descriptor;
        if (descriptor >= _connections.Length)
        {
            Array.Resize(ref _connections, Math.Max(_connections.Length * 2, descriptor + 1));
        }

        _connections[descriptor] = connection;
        _epoll.Add(descriptor, LibC.EpollIn);
    }

    public void StopPolling(int descriptor)
    {
        _epoll.Remove(descriptor);
        if (descriptor < _connections.Length)
        {
            _connections[descriptor] = null;
        }
    }

    /// <summary>Closes the descriptor at the round's end, so its events cannot reach a new connection.</summary>
    public void Remove(EpollConnection connection)
    {
        _server.Threads.Release(_index);
        _closing.Add(connection);
    }

    /// <summary>Gives a connection's socket to <see cref="Muxes"/>.</summary>
    public void Share(EpollConnection connection, SocketChannel socket)
    {
        _connections[socket.Descriptor] = null;
        _closing.Add(connection);
        Muxes.Add(socket, connection.Client.Address, connection.Client.LocalAddress);
    }

    /// <summary>Used by a borrowing thread to leave work to the loop's own thread.</summary>
    public void Postpone(EpollConnection connection, Posted what) => _postponed.Add((connection, what));

    /// <summary>Runs one round, without a tick, on a busy script's thread if the loop's thread cannot.</summary>
    public void ServeWhileBusy()
    {
        if (!Loan.TryBorrow())
        {
            return;
        }

        try
        {
            if (_awaitingLock is var (connection, argument, run))
            {
                _awaitingLock = null;
                Guarded(connection, argument, run);
            }

            _ready = _epoll.Wait(0);
            RunRound();
        }
        finally
        {
            Loan.Return();
        }
    }

    /// <summary>From any thread: runs the action once the ready clients have had their turn.</summary>
    private void AfterRound(Action action)
    {
        _afterRound.Enqueue(action);
        WakeForWork();
    }

    private void WakeForWork()
    {
        if (Interlocked.Exchange(ref _sleep, Awake) != Awake)
        {
            _epoll.Wake();
        }
    }

    private void Run()
    {
        try
        {
            FinishRound(); // that of the thread which this one replaces
            Serve();
        }
        catch (ThreadReplaced)
        {
            // Another thread has taken over the loop.
        }
    }

    private void Serve()
    {
        var period = _acceptor is null ? TendMs : TickMs;
        var nextTick = Environment.TickCount64 + period;
        while (!_stopping)
        {
            var hasInput = _resuming.Count > 0 || Muxes.Signaled > 0;
            _ready = Wait(hasInput ? 0 : (int)Math.Clamp(nextTick - Environment.TickCount64, 0, TendMs));
            RunRound();
            if (Environment.TickCount64 >= nextTick || (_isDormant && _server.Clients.Count > 0))
            {
                Tick();
                CommitLog();
                nextTick = Environment.TickCount64 + (_isDormant ? DormantTickMs : period);
            }
        }

        FinishRound();
        foreach (var connection in Clients.ToList())
        {
            Guarded(connection, 0, static (connection, _) => connection.Flush());
            Guarded(connection, 0, static (connection, _) => connection.Close());
        }

        FinishRound();
        Muxes.Close(all: true);
        _relays.Dispose();
        _dialer.Dispose();
        _epoll.Dispose();
    }

    private void RunRound()
    {
        var resuming = _resuming.Count;
        for (var i = 0; i < _ready; i++)
        {
            var (descriptor, events) = _epoll.Event(i);
            if (LoopDialer.Owns(descriptor))
            {
                _dialer.OnReady(descriptor, events);
            }
            else if (_acceptor?.Listeners.Contains(descriptor) == true)
            {
                Accept(_acceptor, descriptor);
            }
            else if (!_epoll.IsWake(descriptor) && _connections[descriptor] is { } connection)
            {
                Guarded(connection, events, static (connection, events) => connection.OnReady(events));
            }
            else
            {
                Muxes.OnReady(descriptor, events);
            }
        }

        // Also drops the remaining events of a round that a borrower interrupted. Epoll repeats those that still apply.
        _ready = 0;
        RunStreams();
        for (; resuming > 0 && _resuming.TryDequeue(out var paused); resuming--)
        {
            Guarded(paused, 0, static (connection, _) => connection.Resume());
        }

        FinishRound();
    }

    /// <summary>Gives each stream that has events one turn, as a socket gets.</summary>
    private void RunStreams()
    {
        for (var left = Muxes.Signaled; left > 0 && Muxes.NextSignaled() is { } stream; left--)
        {
            if (stream.Events is not 0 and var events)
            {
                Guarded(stream.Connection!, events, static (connection, events) => connection.OnReady(events));
                stream.Signal();
            }
        }
    }

    /// <summary>Sets the sleep flag before the last check for work. Others make a wake call only if set.</summary>
    private int Wait(int timeoutMs)
    {
        if (_gathering?.WantsRound(isWokenByAck: _held.Count > HeldReplies.Few) == true)
        {
            var arrived = _epoll.Wait(0);
            if (arrived > 0 || Volatile.Read(ref _released) != 0)
            {
                return arrived;
            }

            _gathering.End();
        }

        // The first loop also commits the records that no reply waits for, and delivers their messages.
        var hasUncommitted = _server.Store.Log is { IsFollowing: false } log && log.CommittedLsn != log.LastLsn;
        var awaitsLog = _held.Count > 0 || (_acceptor is not null && (hasUncommitted || _server.Member.Messages.Any));
        Interlocked.Exchange(ref _sleep, awaitsLog ? AwaitsLog : Asleep);
        var hasWork = HasPosts || _postponed.Count > 0 || (awaitsLog && Volatile.Read(ref _released) != 0);
        _held.Lend();
        var ready = _epoll.Wait(hasWork ? 0 : timeoutMs);
        _held.Reclaim();
        Volatile.Write(ref _sleep, Awake);
        return ready;
    }

    private void Accept(EpollAcceptor acceptor, int listener)
    {
        if (Loan.IsBorrowed)
        {
            acceptor.AcceptAll(listener);
            return;
        }

        EnterLock();
        var isAccepting = acceptor.AcceptAll(listener);
        Lock?.Exit();
        if (!isAccepting)
        {
            _accepting = false;
            _epoll.Modify(listener, 0); // until the next tick
        }
    }

    private void Tick()
    {
        EnterLock();
        if (_acceptor is not null)
        {
            using (Loan.Offer(null))
            {
                _isDormant = !_server.Housekeep() && _accepting;
                if (_server.HasNewSettings)
                {
                    Lock?.RunAlone();
                    _server.ApplyNewSettings();
                }
            }

            if (!_accepting)
            {
                _accepting = true;
                Array.ForEach(_acceptor.Listeners, listener => _epoll.Modify(listener, LibC.EpollIn));
            }
        }

        if (Environment.TickCount64 >= _nextTend)
        {
            _nextTend = Environment.TickCount64 + TendMs;
            var nowMs = _server.NowMs;
            foreach (var connection in Clients)
            {
                connection.Tend(nowMs);
            }
        }

        Lock?.Exit();
    }

    private void EnterLock()
    {
        if (Lock is not null)
        {
            using var offering = Loan.Offer(null);
            Lock.Enter();
        }
    }

    /// <summary>False, without the lock, if a borrower has done the work while this thread waited.</summary>
    private bool TryEnterLock(EpollConnection connection, int argument, Action<EpollConnection, int> run)
    {
        _awaitingLock = (connection, argument, run);
        EnterLock();
        var isLeft = _awaitingLock is not null;
        _awaitingLock = null;
        if (!isLeft)
        {
            Lock!.Exit();
        }

        return isLeft;
    }

    /// <summary>An exception closes only this connection: the reply is unknown, so nothing may follow it.</summary>
    private void Guarded(EpollConnection connection, int argument, Action<EpollConnection, int> run)
    {
        // A borrower runs under the lock that the script already holds.
        var held = Loan.IsBorrowed ? null : Lock;
        if (connection == Loan.InUse || (held is not null && !TryEnterLock(connection, argument, run)))
        {
            return;
        }

        try
        {
            if (_hasAborted)
            {
                ReleaseAborted();
            }

            if (connection.Client.IsClosing)
            {
                connection.Close();
            }
            else
            {
                run(connection, argument);
            }
        }
#pragma warning disable CA1031 // Whatever a handler throws is a fault of ours, told to the server's owner.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            _server.Report(fault);
            connection.Close();
        }
        finally
        {
            held?.Exit();
        }
    }

    /// <summary>The output of evicted clients no longer counts, so it must go before the round adds more.</summary>
    private void ReleaseAborted()
    {
        _hasAborted = false;
        while (_aborted.TryDequeue(out var connection))
        {
            if (connection != Loan.InUse)
            {
                connection.ReleaseOutput();
            }
        }
    }

    private void FinishRound()
    {
        // Sending replies may resume held-back input, which may post again, so repeat.
        Unhold();
        if (_postponed.Count > 0 && !Loan.IsBorrowed)
        {
            _postponed.ForEach(_posted.Enqueue);
            _postponed.Clear();
        }

        var flushes = 0;
        while (_dirty.Count > 0 || (HasPosts && (flushes < MaxFlushes || _stopping)))
        {
            while (_afterRound.TryDequeue(out var action))
            {
                action();
            }

            while (_posted.TryDequeue(out var posted))
            {
                if (posted.Connection == Loan.InUse)
                {
                    _postponed.Add(posted);
                    continue;
                }

                Guarded(posted.Connection, (int)posted.What, static (connection, what) => connection.OnPosted((Posted)what));
            }

            // Every record reaches the kernel before its reply does (correctness.md, 4).
            CommitLog();
            for (var i = 0; i < _dirty.Count; i++)
            {
                _dirty[i].IsDirty = false;
                Guarded(_dirty[i], 0, static (connection, _) => connection.Flush());
            }

            flushes += _dirty.Count;
            _dirty.Clear();
            Muxes.Flush();
        }

        _server.Gate.RequestConfirmation();
        Muxes.Flush();
        Muxes.Close(all: false);
        foreach (var connection in _closing)
        {
            connection.Dispose();
        }

        _closing.Clear();
    }

    private void Unhold()
    {
        if (Volatile.Read(ref _released) == 0)
        {
            return;
        }

        Interlocked.Exchange(ref _released, 0);
        _held.MoveTo(this);
        CommitLog();
        _server.Member.Messages.DeliverReleased();
    }

    /// <summary>The only place the loop may wait for the disk. It holds no lock and its state is consistent.</summary>
    private void CommitLog()
    {
        if (_server.Store.Log is not { } log || log.CommittedLsn == log.LastLsn)
        {
            return;
        }

        if (Loan.IsBorrowed)
        {
            _server.Member.CommitLog();
            return;
        }

        if (_held.Count + _dirty.Count > HeldReplies.Few)
        {
            _gathering!.Begin();
        }

        var self = Thread.CurrentThread;
        Interlocked.Exchange(ref _writing, self);
        _server.Member.CommitLog();
        if (Interlocked.CompareExchange(ref _writing, null, self) != self)
        {
            OnReleased();
            throw new ThreadReplaced();
        }
    }

    private sealed class ThreadReplaced : Exception;
}

/// <summary>Work that other threads post for a connection.</summary>
internal enum Posted
{
    /// <summary>Start polling the newly accepted connection.</summary>
    Accepted,

    Close,

    /// <summary>Resume after the deferred command has finished.</summary>
    Done,

    /// <summary>Send the contents of the inbox.</summary>
    Mail,

    /// <summary>Continue the TLS handshake after a worker has finished a step.</summary>
    Handshake,
}
