using System.Net.Sockets;
using Trefoil.Client;
using Trefoil.KeyValue.Output;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>One client's replies: they come from several nodes in any order and leave in the order of the commands.</summary>
/// <remarks>
/// What a node refused because it does not serve the slot, or not now, surely did not run. It is tried again, one by one and in order, once
/// everything that was on its way is answered; until then nothing new is taken. So no command of a client overtakes an earlier one on the same slot.
/// A read whose reply finds no room in the <see cref="OutputBudget"/> is tried again in the same way.
/// </remarks>
internal sealed class ReplyQueue : IOutputClient, IDisposable
{
    /// <summary>Commands on their way; the next one waits until all are answered.</summary>
    public const int MostPlaces = 8192;

    /// <summary>Bytes of commands on their way, which are kept in case they have to be sent again; a longer one goes alone.</summary>
    public const int MostCommandBytes = 16 * 1024 * 1024;

    /// <summary>Bytes of replies that the client has not taken; beyond it no further command of its is taken until it has.</summary>
    public const int PauseBytes = 1024 * 1024;

    /// <summary>Published messages that a subscriber has not taken; beyond it the client is closed, as Redis does.</summary>
    public const int MostPushedBytes = 32 * 1024 * 1024;

    /// <summary>A send completes only when all of it has left, so a longer one would hide progress.</summary>
    private const int SendBytes = 256 * 1024;

    /// <summary>The end of a large buffer, which is sent from a copy.</summary>
    private const int TailBytes = 1024;

    private const string TooManyMessages = "more than 32 MiB of its messages are unread. Make it read faster";

    private readonly SecureSocket _socket;
    private readonly ClientOutput _all;
    private readonly Func<Request, Task<byte[]>> _tryAgain;
    private readonly OutputAccount _account; // Its inbox has a backlog of messages, which leaves before _output.
    private readonly Lock _lock = new();
    private readonly Queue<Place> _places = new();
    private readonly List<Request> _refused = [];
    private RespWriter _output = new();
    private RespWriter _sending = new(); // owned by the one running SendAsync
    private TaskCompletionSource? _settled;
    private TaskCompletionSource? _stalled;
    private bool _isStalled;
    private Action? _flush;
    private int _unanswered;
    private long _writes; // commands so far that may have changed something
    private long _commandBytes;
    private long _noticeBytes;
    private long _keptBytes; // of replies that wait for their turn
    private int _sendingBytes;
    private int _longestReply; // since the output was last empty
    private bool _isSending;
    private bool _flushDue; // somebody who reads replies will flush when done
    private bool _closed;

    public ReplyQueue(SecureSocket socket, ClientOutput all, Func<Request, Task<byte[]>> tryAgain)
    {
        (_socket, _all, _tryAgain) = (socket, all, tryAgain);
        _account = all.Open(this);
    }

    /// <summary>Why it was closed for its unread output; null if it was not.</summary>
    public string? Overflow { get; private set; }

    long IOutputClient.Pending => Queued + _sending.Length + _keptBytes + _noticeBytes;

    bool IOutputClient.AwaitsMoreReplies => _places.Count > 1 && Buffered > 2L * _longestReply;

    bool IOutputClient.AwaitsServer => !Volatile.Read(ref _isStalled);

    public bool IsClosed => Volatile.Read(ref _closed);

    /// <summary>Every command is answered and every reply has left.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                return IsEmpty;
            }
        }
    }

    private bool IsEmpty => _closed || (_places.Count == 0 && Queued == 0 && !_isSending);

    /// <summary>Bytes that are ready for the next send.</summary>
    private long Queued => _account.Inbox.Bytes + _output.Length;

    private long Buffered => _keptBytes + _noticeBytes + _output.Length + _sendingBytes;

    /// <summary>During retries: it holds parts of a reply, which only the other parts can release.</summary>
    private bool IsJoining => Volatile.Read(ref _keptBytes) > OutputAccount.FreeBytes;

    /// <summary>The client reads what it is sent. Looked at without the lock: a moment late does no harm.</summary>
    public bool HasRoom => Queued <= PauseBytes;

    /// <summary>Takes a place for a command that is about to leave; false: wait for <see cref="SettledAsync"/> first.</summary>
    public bool TryAdd(Place place, ReadOnlySpan<Request> requests)
    {
        long bytes = 0;
        foreach (var request in requests)
        {
            bytes += request.Text.Length;
        }

        lock (_lock)
        {
            if (_refused.Count > 0 || _places.Count >= MostPlaces || (_commandBytes > 0 && _commandBytes + bytes > MostCommandBytes) || !HasRoom)
            {
                return false;
            }

            foreach (var request in requests)
            {
                request.WritesBefore = request.IsRead ? _writes : _writes++;
            }

            _places.Enqueue(place);
            _unanswered += requests.Length;
            _commandBytes += bytes;
            return true;
        }
    }

    /// <summary>A reply that the gateway gives itself, in its turn.</summary>
    public void Add(ReadOnlySpan<byte> reply)
    {
        lock (_lock)
        {
            if (_places.Count == 0)
            {
                Write(reply);
            }
            else
            {
                _places.Enqueue(new KnownReply(reply.ToArray()));
            }

            _account.Report(Buffered);
        }
    }

    /// <summary>A message that answers nothing: between two replies.</summary>
    public Action? Push(ReadOnlySpan<byte> message)
    {
        Action? flush;
        lock (_lock)
        {
            if (Queued > MostPushedBytes)
            {
                Cut(TooManyMessages);
                return null;
            }

            if (Queued + message.Length <= Inbox.WindowBytes)
            {
                Write(message);
            }
            else
            {
                AddToBacklog(message);
            }

            flush = FlushLater();
        }

        _all.Budget.Enforce();
        return flush;
    }

    /// <summary>
    /// As <see cref="Push"/>, but behind all replies that are owed now. <paramref name="write"/> runs under the lock.
    /// </summary>
    public Action? PushInTurn(int bytes, Action<RespWriter> write)
    {
        Action? flush;
        lock (_lock)
        {
            if (_closed || Queued + _noticeBytes > MostPushedBytes)
            {
                Cut(TooManyMessages);
                return null;
            }

            _noticeBytes += bytes;
            _places.Enqueue(new Notice(bytes, write));
            WriteReady();
            flush = FlushLater();
        }

        _all.Budget.Enforce();
        return flush;
    }

    /// <summary>Takes a place for a reply that <see cref="Fill"/> gives.</summary>
    public ReservedReply Reserve()
    {
        var place = new ReservedReply();
        lock (_lock)
        {
            _places.Enqueue(place);
        }

        return place;
    }

    public void Fill(ReservedReply place, byte[] reply)
    {
        lock (_lock)
        {
            place.Reply = reply;
            WriteReady();
        }
    }

    /// <summary>A node's reply, or the client library's word that there is none.</summary>
    public Action? Answer(Request request, ReadOnlySpan<byte> reply)
    {
        Action? flush;
        lock (_lock)
        {
            _unanswered--;
            if (request.MayRetryAfter(reply))
            {
                request.Keep(reply);
                request.IsRefused = true;
                _refused.Add(request);
            }
            else if (LacksRoomFor(reply.Length) && MayPostpone(request))
            {
                request.Postpone();
                _refused.Add(request);
            }
            else
            {
                Conclude(request, reply);
            }

            if (_unanswered == 0 && _refused.Count > 0)
            {
                _ = Task.Run(TryRefusedAgainAsync);
            }

            flush = FlushLater();
        }

        _all.Budget.Enforce();
        return flush;
    }

    /// <summary>Under the lock: a request has begun or ceased to keep a reply of this length.</summary>
    public void Kept(int bytes) => _keptBytes += bytes;

    /// <summary>Sends what is ready, on the caller's thread as far as the socket takes it at once.</summary>
    public void Flush()
    {
        _all.Budget.Enforce();
        lock (_lock)
        {
            _flushDue = false;
            if (_isSending || Queued == 0)
            {
                return;
            }

            _isSending = true;
        }

        _ = SendAsync();
    }

    /// <summary>Completes when <see cref="IsIdle"/> holds, or the connection is closed.</summary>
    public Task SettledAsync()
    {
        lock (_lock)
        {
            return IsEmpty ? Task.CompletedTask
                : (_settled ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Completes when a send waits for the client to read.</summary>
    public Task StalledAsync()
    {
        lock (_lock)
        {
            return _isStalled ? Task.CompletedTask
                : (_stalled ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public void Close()
    {
        lock (_lock)
        {
            Volatile.Write(ref _closed, true);
            _output.Drain(_output.Length);
            _account.Close();
            Signal();
        }

        _socket.Dispose();
    }

    public void Evict() => Cut(_all.Budget.Reason);

    /// <inheritdoc/>
    public void Dispose()
    {
        Close();
        lock (_lock)
        {
            // What the kernel still reads from must not go back to the pool.
            if (!_isSending)
            {
                _output.Dispose();
                _sending.Dispose();
            }
        }
    }

    private void Cut(string reason)
    {
        Overflow ??= IsClosed ? null : reason;
        Close();
    }

    /// <summary>Under the lock. The output so far must leave first, so it joins the backlog too.</summary>
    private void AddToBacklog(ReadOnlySpan<byte> message)
    {
        if (_output.Length > 0)
        {
            _account.Post(_output.Written.ToArray());
            _output.Drain(_output.Length);
            _account.Report(Buffered);
        }

        var shared = _all.Messages.Share(message);
        _account.Post(shared.Bytes, shared);
    }

    private bool LacksRoomFor(int bytes) => Buffered + bytes > OutputAccount.FreeBytes && _all.Budget.Pressure switch
    {
        OutputPressure.None => false,
        OutputPressure.High => Buffered + bytes > OutputBudget.LargeBytes,
        _ => true,
    };

    /// <summary>A read that ran again after a later write of its client would see that write.</summary>
    private bool MayPostpone(Request request) => request.IsRead && request.WritesBefore == _writes;

    /// <summary>Under the lock. In its turn a reply goes straight into the output; else it is kept.</summary>
    private void Conclude(Request request, ReadOnlySpan<byte> reply)
    {
        _commandBytes -= request.Text.Length;
        _longestReply = Math.Max(_longestReply, reply.Length);
        if (Queued > _all.BufferLimit)
        {
            // Replies share a node's connection with other clients', so they cannot wait there.
            Cut(_all.BufferOverflow);
        }

        if (!request.IsPart && _places.TryPeek(out var first) && first == request)
        {
            _places.Dequeue();
            request.Settle();
            Write(reply);
        }
        else
        {
            // A closed client's memory no longer counts, so it must not grow.
            request.Keep(_closed ? "-ERR closed\r\n"u8 : reply);
            if (!request.IsRead)
            {
                request.Settle(); // A read may yet be postponed.
            }
        }

        WriteReady();
    }

    private void WriteReady()
    {
        while (_places.TryPeek(out var next) && next.IsReady)
        {
            _places.Dequeue();
            _noticeBytes -= next is Notice notice ? notice.Bytes : 0;
            next.WriteTo(_output);
        }

        if (_closed)
        {
            _output.Drain(_output.Length);
        }

        _account.Report(Buffered);
        Signal();
    }

    private void Write(ReadOnlySpan<byte> reply)
    {
        if (!_closed)
        {
            _output.Raw(reply);
        }
    }

    private Action? FlushLater()
    {
        if (_flushDue || Queued == 0)
        {
            return null;
        }

        _flushDue = true;
        return _flush ??= Flush;
    }

    private void Signal()
    {
        if (_settled is { } waiting && IsEmpty)
        {
            _settled = null;
            waiting.SetResult();
        }
    }

    private async Task SendAsync()
    {
        while (true)
        {
            lock (_lock)
            {
                if (!TryTakeNext())
                {
                    (_isSending, _longestReply) = (false, 0);
                    Signal();
                    return;
                }
            }

            try
            {
                while (_sending.Length > 0)
                {
                    var sent = _socket.SendAsync(NextPiece());
                    _sending.Drain(sent.IsCompleted ? await sent : await StallAsync(sent));
                    _account.Progressed();
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                _sending.Drain(_sending.Length);
                Close();
            }
        }
    }

    /// <summary>A socket refers to the memory of its last send, and must not keep a large buffer alive.</summary>
    private ReadOnlyMemory<byte> NextPiece()
    {
        var rest = _sending.WrittenMemory;
        return _sending.Capacity <= RespWriter.KeepBytes ? rest
            : rest.Length > TailBytes ? rest[..Math.Min(rest.Length - TailBytes, SendBytes)]
            : rest.ToArray();
    }

    /// <summary>Under the lock: fills the empty buffer of the next send. False if there is nothing to send.</summary>
    private bool TryTakeNext()
    {
        if (_account.Inbox.Bytes > 0)
        {
            _account.Inbox.MoveTo(_sending, Inbox.WindowBytes);
        }
        else if (!_closed && _output.Length > 0)
        {
            (_output, _sending) = (_sending, _output);
        }

        _sendingBytes = _sending.Length;
        _account.Progressed();
        _account.Report(Buffered);
        return _sendingBytes > 0;
    }

    private async Task<int> StallAsync(ValueTask<int> sending)
    {
        lock (_lock)
        {
            _isStalled = true;
            _stalled?.SetResult();
            _stalled = null;
        }

        var sent = await sending;
        Volatile.Write(ref _isStalled, false);
        return sent;
    }

    private async Task TryRefusedAgainAsync()
    {
        try
        {
            await RepeatRefusedAsync();
        }
        catch (OutOfMemoryException)
        {
            // It would wait for ever, and keep its room from the others.
            Cut("the gateway has no memory for its reply. Ask for less at a time, or raise the memory limit");
        }
    }

    private async Task RepeatRefusedAsync()
    {
        List<Request> refused;
        HashSet<Request> late;
        lock (_lock)
        {
            PostponeLaterReads();
            refused = [.. _refused];
            late = Overtaken();
        }

        foreach (var request in refused)
        {
            if (request.IsPostponed && !IsJoining)
            {
                await _account.RoomAsync(OutputPressure.High, TaskCreationOptions.RunContinuationsAsynchronously);
            }

            var refusal = request.Reply.ToArray();
            var reply = late.Contains(request) || IsClosed ? refusal : await _tryAgain(request);
            lock (_lock)
            {
                _refused.Remove(request);
                request.IsRefused = false;
                request.Forget();
                Conclude(request, reply);
            }

            if (request.IsPostponed && !IsJoining)
            {
                _account.EndTurn();
            }

            Flush();
        }
    }

    /// <summary>Under the lock. Replies behind a postponed one would hold the room that it waits for.</summary>
    private void PostponeLaterReads()
    {
        foreach (var place in _places.SkipWhile(place => !Array.Exists(place.Requests, each => each.IsPostponed)))
        {
            (place as JoinedReply)?.Rewind();
            foreach (var request in place.Requests)
            {
                _commandBytes += request.IsRefused ? 0 : request.Text.Length;
                request.Postpone();
            }
        }

        _refused.Clear();
        _refused.AddRange(_places.SelectMany(place => place.Requests).Where(request => request.IsRefused));
        _account.Report(Buffered);
    }

    /// <summary>
    /// Refused for a moment (TRYAGAIN, CLUSTERDOWN) while a later command on the same slot was served: to run the first one now would turn their
    /// order round, so its client gets the refusal. A redirect holds for the later ones too, so it is always followed.
    /// </summary>
    private HashSet<Request> Overtaken()
    {
        var late = new HashSet<Request>();
        var (read, written) = (new HashSet<int>(), new HashSet<int>());
        foreach (var request in _places.SelectMany(place => place.Requests).Reverse())
        {
            if (!request.IsRefused)
            {
                (request.IsRead ? read : written).Add(request.Slot);
            }
            else if (!ClientErrors.IsRedirect(request.Reply) && (written.Contains(request.Slot) || (!request.IsRead && read.Contains(request.Slot))))
            {
                late.Add(request);
            }
        }

        return late;
    }
}
