using System.Collections.Concurrent;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>One I/O thread over epoll: read what is ready, run it, send all replies at the end of the round (Redis' ae and beforeSleep).</summary>
/// <remarks>
/// Kestrel's sockets read into blocks of 4 KiB and flush a pipe for each; at a pipeline of 64 that costs more than the commands do. Here a
/// read of 64 KiB is parsed where it lies, and a connection's replies leave in one send. Measurements: bench/README.md.
/// The first loop also accepts clients and runs the server's tick.
/// </remarks>
internal sealed class EpollLoop : IDisposable
{
    /// <summary>Bytes asked of a socket at a time.</summary>
    public const int ReceiveBytes = 64 * 1024;

    private const int TickMs = 100;
    private const int TendMs = 1000;

    // What another thread must wake it for: nothing, a post, or also a release of the log.
    private const int Awake = 0;
    private const int Asleep = 1;
    private const int AwaitsLog = 2;

    private readonly KeyValueServer _server;
    private readonly int _index;
    private readonly EpollAcceptor? _acceptor;
    private readonly EpollSet _epoll = new();
    private readonly byte[] _shared = GC.AllocateArray<byte>(ReceiveBytes, pinned: true);
    private readonly ConcurrentQueue<(EpollConnection Connection, Posted What)> _posted = new();
    private readonly List<EpollConnection> _dirty = [];
    private readonly List<EpollConnection> _closing = [];
    private readonly List<EpollConnection> _held = [];
    private readonly Queue<EpollConnection> _resuming = [];
    private readonly List<(EpollConnection Connection, Posted What)> _postponed = [];
    private readonly List<Thread> _threads = [];
    private Thread? _writing; // the loop's thread while it commits the log
    private (EpollConnection Connection, int Argument, Action<EpollConnection, int> Run)? _awaitingLock;
    private byte[]? _borrowersBuffer;
    private int _ready;
    private EpollConnection?[] _connections = new EpollConnection?[1024];
    private volatile bool _stopping;
    private int _released;
    private int _sleep;
    private bool _accepting = true;
    private long _nextTend;

    public EpollLoop(KeyValueServer server, int index, LoopLock? shared, EpollAcceptor? acceptor)
    {
        (_server, _index, Lock, _acceptor) = (server, index, shared, acceptor);
        if (acceptor is not null)
        {
            _epoll.Add(acceptor.Descriptor, LibC.EpollIn);
        }
    }

    /// <summary>Held while it works on a connection or ticks; null if it is the only loop.</summary>
    public LoopLock? Lock { get; }

    public LoopLoan Loan { get; } = new();

    public void Start()
    {
        lock (_threads)
        {
            _threads.RemoveAll(static thread => !thread.IsAlive);
            _threads.Add(new Thread(Run) { IsBackground = true, Name = _index == 0 ? "resp" : $"resp-{_index}" });
            _threads[^1].Start();
        }
    }

    /// <summary>From any thread, when the disk hangs: if the loop's thread is writing the log, another takes over.</summary>
    public void ReplaceIfWriting()
    {
        if (!_stopping && Interlocked.Exchange(ref _writing, null) is not null)
        {
            Start();
        }
    }

    /// <summary>Ends the loop: replies that the sockets take at once are sent, everything is closed.</summary>
    public void Dispose()
    {
        _stopping = true;
        _epoll.Wake();
        lock (_threads)
        {
            _threads.ForEach(static thread => thread.Join());
        }
    }

    /// <summary>From any thread, under any lock: something is to be done with the connection before the round ends.</summary>
    public void Post(EpollConnection connection, Posted what)
    {
        _posted.Enqueue((connection, what));
        if (Interlocked.Exchange(ref _sleep, Awake) != Awake)
        {
            _epoll.Wake();
        }
    }

    /// <summary>From any thread: more may leave, or a commit that had to wait is possible.</summary>
    public void OnReleased()
    {
        Volatile.Write(ref _released, 1);
        if (Interlocked.CompareExchange(ref _sleep, Awake, AwaitsLog) == AwaitsLog)
        {
            _epoll.Wake();
        }
    }

    /// <summary>The 64 KiB that whoever reads now may use until it returns.</summary>
    public byte[] Shared => Loan.IsBorrowed ? _borrowersBuffer ??= new byte[ReceiveBytes] : _shared;

    /// <summary>As <see cref="Shared"/>, for TLS records. What they decrypt to always fits in <see cref="ReceiveBytes"/>.</summary>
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

    /// <summary>Its replies wait for the log.</summary>
    public void Hold(EpollConnection connection)
    {
        if (!connection.IsHeld)
        {
            connection.IsHeld = true;
            _held.Add(connection);
        }
    }

    /// <summary>It has more commands to run; others get their turn first.</summary>
    public void ResumeNextRound(EpollConnection connection) => _resuming.Enqueue(connection);

    public void Interest(int descriptor, int interest) => _epoll.Modify(descriptor, interest);

    /// <summary>Begins to poll a connection that was handed to this loop.</summary>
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

    /// <summary>The descriptor is closed at the end of the round, so that events of this round cannot mean a newcomer.</summary>
    public void Remove(EpollConnection connection)
    {
        _epoll.Remove(connection.Descriptor);
        if (connection.Descriptor < _connections.Length)
        {
            _connections[connection.Descriptor] = null;
        }

        _server.Threads.Release(_index);
        _closing.Add(connection);
    }

    /// <summary>A borrower leaves this to the loop's own thread.</summary>
    public void Postpone(EpollConnection connection, Posted what) => _postponed.Add((connection, what));

    /// <summary>On the thread of a busy script: one round, if the loop's own thread cannot run it. There is no tick.</summary>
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

    private void Run()
    {
        try
        {
            FinishRound(); // that of the thread which this one replaces
            Serve();
        }
        catch (ThreadReplaced)
        {
            // The loop is another thread's now.
        }
    }

    private void Serve()
    {
        var period = _acceptor is null ? TendMs : TickMs;
        var nextTick = Environment.TickCount64 + period;
        while (!_stopping)
        {
            _ready = Wait(_resuming.Count > 0 ? 0 : (int)Math.Clamp(nextTick - Environment.TickCount64, 0, period));
            RunRound();
            if (Environment.TickCount64 >= nextTick)
            {
                Tick();
                CommitLog();
                nextTick = Environment.TickCount64 + period;
            }
        }

        FinishRound();
        foreach (var connection in _connections.OfType<EpollConnection>())
        {
            Guarded(connection, 0, static (connection, _) => connection.Flush());
            Guarded(connection, 0, static (connection, _) => connection.Close());
        }

        FinishRound();
        _epoll.Dispose();
    }

    private void RunRound()
    {
        var resuming = _resuming.Count;
        for (var i = 0; i < _ready; i++)
        {
            var (descriptor, events) = _epoll.Event(i);
            if (descriptor == _acceptor?.Descriptor)
            {
                Accept(_acceptor);
            }
            else if (!_epoll.IsWake(descriptor) && _connections[descriptor] is { } connection)
            {
                Guarded(connection, events, static (connection, events) => connection.OnReady(events));
            }
        }

        // This also ends the events of a round that a borrower interrupted. Those that still hold are reported again.
        _ready = 0;
        for (; resuming > 0 && _resuming.TryDequeue(out var paused); resuming--)
        {
            Guarded(paused, 0, static (connection, _) => connection.Resume());
        }

        FinishRound();
    }

    /// <summary>Says that it sleeps before it looks for work a last time, so others make a system call only then.</summary>
    private int Wait(int timeoutMs)
    {
        // The first loop also commits the records that no reply waits for.
        var awaitsLog = _held.Count > 0 || _acceptor is not null;
        Interlocked.Exchange(ref _sleep, awaitsLog ? AwaitsLog : Asleep);
        var hasWork = !_posted.IsEmpty || _postponed.Count > 0 || (awaitsLog && Volatile.Read(ref _released) != 0);
        var ready = _epoll.Wait(hasWork ? 0 : timeoutMs);
        Volatile.Write(ref _sleep, Awake);
        return ready;
    }

    private void Accept(EpollAcceptor acceptor)
    {
        if (Loan.IsBorrowed)
        {
            acceptor.AcceptAll();
            return;
        }

        EnterLock();
        _accepting = acceptor.AcceptAll();
        Lock?.Exit();
        if (!_accepting)
        {
            _epoll.Modify(acceptor.Descriptor, 0); // until the next tick
        }
    }

    private void Tick()
    {
        EnterLock();
        if (_acceptor is not null)
        {
            using (Loan.Offer(null))
            {
                _server.Housekeep();
            }

            if (!_accepting)
            {
                _accepting = true;
                _epoll.Modify(_acceptor.Descriptor, LibC.EpollIn);
            }
        }

        if (Environment.TickCount64 >= _nextTend)
        {
            _nextTend = Environment.TickCount64 + TendMs;
            var nowMs = _server.NowMs;
            foreach (var connection in _connections)
            {
                connection?.Tend(nowMs);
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

    /// <summary>A fault in one command costs its connection, not the server: its reply is unknown, so nothing may follow it.</summary>
    private void Guarded(EpollConnection connection, int argument, Action<EpollConnection, int> run)
    {
        // A borrower works under the script's hold of the lock.
        var held = Loan.IsBorrowed ? null : Lock;
        if (connection == Loan.InUse || (held is not null && !TryEnterLock(connection, argument, run)))
        {
            return;
        }

        try
        {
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

    private void FinishRound()
    {
        // Replies may free input that was held back, and that may post again: until nothing is left.
        Unhold();
        if (_postponed.Count > 0 && !Loan.IsBorrowed)
        {
            _postponed.ForEach(_posted.Enqueue);
            _postponed.Clear();
        }

        while (_dirty.Count > 0 || !_posted.IsEmpty)
        {
            while (_posted.TryDequeue(out var posted))
            {
                if (posted.Connection == Loan.InUse)
                {
                    _postponed.Add(posted);
                    continue;
                }

                Guarded(posted.Connection, (int)posted.What, static (connection, what) => connection.OnPosted((Posted)what));
            }

            // Every record is with the kernel before its reply is (correctness.md, 4).
            CommitLog();
            for (var i = 0; i < _dirty.Count; i++)
            {
                _dirty[i].IsDirty = false;
                Guarded(_dirty[i], 0, static (connection, _) => connection.Flush());
            }

            _dirty.Clear();
        }

        foreach (var connection in _closing)
        {
            _ = LibC.Close(connection.Descriptor);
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
        foreach (var connection in _held)
        {
            connection.IsHeld = false;
            MarkDirty(connection);
        }

        _held.Clear();
        CommitLog();
    }

    /// <summary>The one place where the loop may wait for the disk. It holds no lock here, and its state is whole.</summary>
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

/// <summary>What other threads ask of a connection.</summary>
internal enum Posted
{
    /// <summary>Poll it: it was just accepted.</summary>
    Accepted,

    /// <summary>Close it.</summary>
    Close,

    /// <summary>Go on with it: its deferred command is done.</summary>
    Done,

    /// <summary>Send what is in its inbox.</summary>
    Mail,

    /// <summary>Go on with its TLS handshake: a worker has finished a step.</summary>
    Handshake,
}
