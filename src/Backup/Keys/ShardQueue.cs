using Trefoil.KeyValue.Engine.Backup;

namespace Trefoil.Backup.Keys;

/// <summary>An entry of a shard's archived log.</summary>
/// <param name="Kind">Null for one that only says where the log goes on.</param>
/// <param name="Segment">The segment that has it.</param>
/// <param name="Position">The last WAL record up to and including it.</param>
/// <param name="TimeMs">It is due once all shards are archived up to this Unix time.</param>
/// <param name="Bytes">The WAL record, or the encoded slots.</param>
/// <param name="Number">The topology version of slots, or the time from which the shard's state is unknown.</param>
internal readonly record struct ShardChange(
    ChangeEntry? Kind, long Segment, LogPosition Position, long TimeMs = 0, ReadOnlyMemory<byte> Bytes = default,
    ulong Number = 0);

/// <summary>The entries of one shard's log that are archived, but not yet merged.</summary>
internal sealed class ShardQueue
{
    private readonly Queue<ShardChange> _all = [];

    /// <summary>Those that are looked at before they are due. They are few.</summary>
    private readonly Queue<ShardChange> _notices = [];

    public int Count => _all.Count;

    public long? FirstSegment => _all.TryPeek(out var first) ? first.Segment : null;

    public IEnumerable<ShardChange> SlotChanges => _notices.Where(notice => notice.Kind == ChangeEntry.Slots);

    /// <summary>Whether the archive lacks the shard's state at this time.</summary>
    public bool IsUnknownAt(long ms) =>
        _notices.Any(notice => notice.Kind == ChangeEntry.Unknown && (long)notice.Number < ms && ms < notice.TimeMs);

    public void Add(long segment, ReadOnlyMemory<byte> change)
    {
        var reader = new ChangeReader(change.Span);
        AddPlace(segment, new(reader.Epoch, reader.Lsn));
        while (reader.Next())
        {
            var entry = new ShardChange(reader.Kind, segment, new(reader.Epoch, reader.Lsn));
            entry = reader.Kind == ChangeEntry.Unknown
                ? entry with { TimeMs = reader.Unknown.ToMs, Number = (ulong)reader.Unknown.FromMs }
                : entry with { TimeMs = reader.TimeMs, Bytes = reader.BytesIn(change), Number = reader.Version };
            _all.Enqueue(entry);
            if (IsNotice(entry))
            {
                _notices.Enqueue(entry);
            }
        }

        KeyMessages.RequireStored(!reader.Failed);
    }

    public void AddPlace(long segment, LogPosition position) => _all.Enqueue(new(Kind: null, segment, position));

    /// <summary>Removes the first entry, unless it is later than this time.</summary>
    public ShardChange? Take(long untilMs)
    {
        if (!_all.TryPeek(out var first) || first.TimeMs > untilMs)
        {
            return null;
        }

        if (IsNotice(first))
        {
            _notices.Dequeue();
        }

        return _all.Dequeue();
    }

    public void KeepLast(int count)
    {
        KeyMessages.RequireStored(count <= Count);
        while (Count > count)
        {
            Take(long.MaxValue);
        }
    }

    private static bool IsNotice(ShardChange entry) => entry.Kind is ChangeEntry.Slots or ChangeEntry.Unknown;
}
