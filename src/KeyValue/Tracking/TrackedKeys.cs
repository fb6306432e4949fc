using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Tracking;

/// <summary>Key names, oldest first, each with the ids of the clients that read it. Not thread-safe.</summary>
/// <remarks>A disconnected client's id stays, and counts towards the size, until its key is removed.</remarks>
internal sealed class TrackedKeys
{
    private const int KeyOverhead = 192;
    private const int ReaderOverhead = 48;

    private readonly Dictionary<byte[], LinkedListNode<Tracked>> _byName = new(ByteComparer.Instance);
    private readonly LinkedList<Tracked> _byAge = new();
    private long _nameBytes;

    public int Count => _byName.Count;

    /// <summary>The number of (key, reader) pairs.</summary>
    public long Items { get; private set; }

    /// <summary>An estimate of the memory in use.</summary>
    public long Bytes => _nameBytes + ((long)Count * KeyOverhead) + (Items * ReaderOverhead);

    public byte[] Oldest => _byAge.First!.Value.Key;

    public void Add(ReadOnlySpan<byte> key, long reader)
    {
        if (!_byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var node))
        {
            var name = key.ToArray();
            _byName.Add(name, _byAge.AddLast(new Tracked(name, reader, null)));
            _nameBytes += name.Length;
            Items++;
        }
        else if (node.Value.First != reader)
        {
            node.Value = node.Value with { Others = node.Value.Others ?? [] };
            Items += node.Value.Others!.Add(reader) ? 1 : 0;
        }
    }

    /// <summary>Null if no client has read the key.</summary>
    public Tracked? Remove(ReadOnlySpan<byte> key)
    {
        if (Count == 0 || !_byName.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out _, out var node))
        {
            return null;
        }

        _byAge.Remove(node);
        _nameBytes -= key.Length;
        Items -= 1 + (node.Value.Others?.Count ?? 0);
        return node.Value;
    }

    /// <summary>Most keys have one reader, which needs no set.</summary>
    internal readonly record struct Tracked(byte[] Key, long First, HashSet<long>? Others);
}
