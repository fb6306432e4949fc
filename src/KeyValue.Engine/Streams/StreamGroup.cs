using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>A consumer group. A copy is read-only, and valid until the stream changes.</summary>
internal struct StreamGroup : ITreeItem<StreamName>
{
    /// <summary>The <see cref="EntriesRead"/> of a group whose position cannot be counted.</summary>
    public const long Unknown = -1;

    private SharedTree<StreamId, PendingEntry> _pending;
    private SharedTree<StreamName, StreamConsumer> _consumers;
    private long _bytes;

    public StreamGroup(ReadOnlySpan<byte> name) => Key = StreamName.Create(name, ref _bytes);

    public StreamName Key { get; private set; }

    public readonly ReadOnlySpan<byte> Name => Key.Text;

    /// <summary>The last ID that was delivered.</summary>
    public StreamId LastId { get; set; }

    public long EntriesRead { get; set; }

    /// <summary>Bytes allocated for everything the group owns.</summary>
    public readonly long Bytes => _bytes;

    public readonly int PendingCount => _pending.Count;

    /// <summary>Only if an entry is pending.</summary>
    public readonly StreamId FirstPendingId => _pending.First.Id;

    /// <summary>Only if an entry is pending.</summary>
    public readonly StreamId LastPendingId => _pending.Last.Id;

    public readonly int ConsumerCount => _consumers.Count;

    /// <summary>In the order of their names.</summary>
    public readonly SharedTree<StreamName, StreamConsumer>.Cursor Consumers => _consumers.GetEnumerator();

    public readonly StreamConsumer? Consumer(ReadOnlySpan<byte> name) => _consumers.Find(new StreamName.Probe(name));

    public readonly PendingEntry? FindPending(StreamId id) => _pending.Find(id);

    public readonly SharedTree<StreamId, PendingEntry>.Cursor Pending(StreamId from) => _pending.From(from);

    public readonly ConsumerCursor Pending(StreamConsumer consumer, StreamId from) =>
        new(_pending, consumer.PendingIds.From(from));

    /// <summary>Gets or creates a consumer. The reference is valid until a consumer is added or removed.</summary>
    public ref StreamConsumer EditConsumer(scoped ReadOnlySpan<byte> name)
    {
        if (Consumer(name) is null)
        {
            _consumers.TryAdd(new StreamConsumer(StreamName.Create(name, ref _bytes)), ref _bytes);
        }

        return ref _consumers.Edit(new StreamName.Probe(name));
    }

    /// <summary>Removes an existing consumer and its pending entries.</summary>
    public void RemoveConsumer(ReadOnlySpan<byte> name)
    {
        _consumers.TryRemove(new StreamName.Probe(name), ref _bytes, out var consumer);
        while (consumer.PendingCount > 0)
        {
            consumer.PendingIds.TryRemove(consumer.PendingIds.Last.Key, ref _bytes, out var id);
            _pending.TryRemove(id.Key, ref _bytes, out _);
        }

        _bytes -= consumer.Key.Data.Bytes;
        consumer.Release();
    }

    /// <summary>Makes an entry pending for a consumer from <see cref="EditConsumer"/>, replacing any owner.</summary>
    public void Assign(ref StreamConsumer consumer, Delivery delivery)
    {
        var entry = new PendingEntry(delivery, consumer.Key);
        if (!_pending.TryAdd(entry, ref _bytes))
        {
            ref var known = ref _pending.Edit(delivery.Id);
            var owner = known.Owner;
            known = entry;
            if (owner.Data.Exists)
            {
                if (owner.CompareTo(consumer.Key) == 0)
                {
                    return;
                }

                Disown(owner, delivery.Id);
            }
        }

        consumer.PendingIds.TryAdd(new PendingId(delivery.Id), ref _bytes);
    }

    /// <summary>Adds a pending entry that <see cref="Assign"/> must give to a consumer. False if it exists.</summary>
    public bool TryAddUnassigned(Delivery delivery) => _pending.TryAdd(new PendingEntry(delivery, default), ref _bytes);

    public bool Acknowledge(StreamId id)
    {
        if (!_pending.TryRemove(id, ref _bytes, out var entry))
        {
            return false;
        }

        Disown(entry.Owner, id);
        return true;
    }

    public readonly void Retain()
    {
        Key.Data.Retain();
        _pending.Retain();
        _consumers.Retain();
    }

    public readonly void Release()
    {
        Key.Data.Release();
        _pending.Release();
        _consumers.Release();
    }

    public bool Defragment(ref DefragmentStep step, int depth)
    {
        Key = new StreamName(Key.Data.Defragment());
        return (step.First(depth) > 0 || (_pending.Defragment(ref step, depth + 1) && step.MoveTo(depth, 1)))
            && _consumers.Defragment(ref step, depth + 1);
    }

    private void Disown(StreamName owner, StreamId id) =>
        _consumers.Edit(owner).PendingIds.TryRemove(id, ref _bytes, out _);

    /// <summary>Enumerates the pending entries of one consumer.</summary>
    internal struct ConsumerCursor(SharedTree<StreamId, PendingEntry> all, SharedTree<StreamId, PendingId>.Cursor ids)
    {
        private SharedTree<StreamId, PendingId>.Cursor _ids = ids;

        public readonly PendingEntry Current => all.Find(_ids.Current.Key)!.Value;

        public readonly ConsumerCursor GetEnumerator() => this;

        public bool MoveNext() => _ids.MoveNext();
    }
}
