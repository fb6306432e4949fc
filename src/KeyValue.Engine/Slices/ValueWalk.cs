using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>One reader's iteration over one large value, as the value was when the walk was created.</summary>
/// <remarks>It keeps no handle to a value that is still in the slot, because such a value may move.</remarks>
internal abstract class ValueWalk : IDisposable
{
    private (KeyEntry Entry, Retained Memory)? _removed;

    protected ValueWalk(KeyEntry entry, int count)
    {
        Head = new ValueHead(entry.Key.ToArray(), entry.Type, count, entry.ExpireAtMs, entry.Clock)
        {
            HasFieldExpiries = entry.Hash is { HasExpiries: true },
        };
        (Key, Left) = (Head.Key, count);
    }

    public ValueHead Head { get; }

    /// <summary>The key that holds the value now.</summary>
    public byte[] Key { get; set; }

    /// <summary>The value, once no key holds it.</summary>
    public KeyEntry? Removed => _removed?.Entry;

    /// <summary>How much of <see cref="ValueHead.Count"/> the sink still lacks.</summary>
    public int Left { get; protected set; }

    /// <summary>A walk for a value that takes more than <paramref name="largeBytes"/>; else null.</summary>
    public static ValueWalk? Of(KeyEntry entry, int largeBytes) => entry.Type switch
    {
        _ when KeyedValue.BytesOf(entry.Entry) <= largeBytes => null,
        EntryType.String when !entry.IsInteger => new StringWalk(entry),
        EntryType.Stream => new StreamWalk(entry),
        EntryType.List => new ListWalk(entry),
        EntryType.SortedSet => new ScoreWalk(entry),
        _ when entry.Hash is { IsPacked: false } || entry.Set is { IsIndexed: true } => new IndexWalk(entry),
        _ => null,
    };

    public void Retain(KeyEntry entry, Retained memory) => _removed = (entry, memory.Hold());

    /// <summary>Gives the sink elements for about <paramref name="work"/>, and returns the work done.</summary>
    public abstract long Read(KeyEntry value, ISlotSink sink, long work);

    public virtual void Dispose() => _removed?.Memory.Release();

    /// <summary>Passes an element to the sink and returns the work done.</summary>
    protected long Give(
        ISlotSink sink, ReadOnlySpan<byte> element, ReadOnlySpan<byte> value, long expireAtMs = Entry.NoExpiry)
    {
        sink.Add(Head, element, value, expireAtMs);
        Left--;
        return SliceLimits.ItemWork + element.Length + value.Length;
    }
}
