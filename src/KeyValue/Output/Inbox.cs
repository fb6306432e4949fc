using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Output;

/// <summary>A thread-safe queue of messages, which a client's flow copies to its output.</summary>
/// <remarks>The only way to send to a connection from outside its flow. It is safe under any lock, because adding a
/// message touches neither the output nor the socket. It reports its memory to the budget, and the caller limits its
/// length.</remarks>
internal sealed class Inbox(OutputBudget budget)
{
    /// <summary>How much of a backlog is copied at a time. The rest stays shared with other clients.</summary>
    public const int WindowBytes = 32 * 1024;

    /// <summary>The headers of a message's array and of its <see cref="SharedMessage"/>.</summary>
    private const int MessageOverhead = 56;

    private const int EntryBytes = 16;

    /// <summary>A queue with room for more entries counts, and is dropped once it is empty.</summary>
    private const int KeptEntries = 128;

    private readonly Lock _lock = new();
    private Queue<Entry>? _entries;
    private long _bytes;
    private int _copied; // of the first message
    private bool _isBeforeTail;
    private bool _isClosed;

    /// <summary>Bytes that are not copied yet.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The output ends inside a message, so nothing else may be written to it. For the flow.</summary>
    public bool IsInsideMessage => _copied > 0 || _isBeforeTail;

    private long QueueBytes => _entries is { Capacity: > KeptEntries and var room } ? (long)room * EntryBytes : 0;

    /// <summary>Adds a message. True if the inbox was empty, in which case the caller must wake the flow.</summary>
    /// <param name="bytes">Never changed afterwards.</param>
    /// <param name="shared">Their owner, if other inboxes may have them too.</param>
    public bool Add(byte[] bytes, SharedMessage? shared)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            var wasEmpty = _entries is not { Count: > 0 };
            Enqueue(new(bytes, shared));
            if (shared?.Tail is { } tail)
            {
                Enqueue(new(tail.Bytes, tail));
            }

            return wasEmpty;
        }
    }

    /// <summary>Moves messages to the output until that has this length. False if some are left.</summary>
    /// <remarks>Only a message that is longer than that is split.</remarks>
    public bool MoveTo(RespWriter output, int maxLength)
    {
        lock (_lock)
        {
            var freed = 0L;
            try
            {
                while (_entries is { Count: > 0 } entries)
                {
                    if (!TryCopy(entries.Peek().Bytes, output, maxLength))
                    {
                        return false;
                    }

                    var copied = entries.Dequeue();
                    _isBeforeTail = copied.Shared?.Tail is not null;
                    freed += copied.Release();
                }

                freed += QueueBytes;
                _entries = QueueBytes > 0 ? null : _entries;
                return true;
            }
            finally
            {
                budget.Add(-freed);
            }
        }
    }

    /// <summary>Drops all messages, and those that are added later.</summary>
    public void Close()
    {
        lock (_lock)
        {
            budget.Add(-QueueBytes - (_entries?.Sum(entry => entry.Release()) ?? 0));
            (_entries, _bytes, _isClosed) = (null, 0, true);
        }
    }

    private void Enqueue(Entry entry)
    {
        var queueBytes = QueueBytes;
        (_entries ??= new()).Enqueue(entry);
        _bytes += entry.Bytes.Length;
        budget.Add(entry.Hold() + QueueBytes - queueBytes);
    }

    /// <summary>True if the message is now copied to its end.</summary>
    private bool TryCopy(byte[] message, RespWriter output, int maxLength)
    {
        var rest = message.AsSpan(_copied);
        var fits = rest.Length <= maxLength - output.Length;
        if (!fits && output.Length > 0)
        {
            return false;
        }

        var part = fits ? rest : rest[..maxLength];
        output.Raw(part);
        _bytes -= part.Length;
        _copied = fits ? 0 : _copied + part.Length;
        return fits;
    }

    /// <summary>Its methods return the memory that they begin or cease to hold.</summary>
    private readonly record struct Entry(byte[] Bytes, SharedMessage? Shared)
    {
        public long Hold() => Shared is null || Shared.Hold() ? Bytes.Length + MessageOverhead : 0;

        public long Release() => Shared is null || Shared.Release() ? Bytes.Length + MessageOverhead : 0;
    }
}
