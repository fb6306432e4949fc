using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>A consumer of a group. A copy of it is valid until the stream changes.</summary>
internal struct StreamConsumer(StreamName name) : ITreeItem<StreamName>
{
    /// <summary>The <see cref="ActiveMs"/> of a consumer that was never given an entry.</summary>
    public const long Never = -1;

    public SharedTree<StreamId, PendingId> PendingIds;

    public StreamName Key { get; private set; } = name;

    public readonly ReadOnlySpan<byte> Name => Key.Text;

    /// <summary>When it last tried to read or claim.</summary>
    public long SeenMs { get; set; }

    /// <summary>When it last got an entry.</summary>
    public long ActiveMs { get; set; } = Never;

    public readonly int PendingCount => PendingIds.Count;

    public readonly void Retain()
    {
        Key.Data.Retain();
        PendingIds.Retain();
    }

    public readonly void Release()
    {
        Key.Data.Release();
        PendingIds.Release();
    }

    public bool Defragment(ref DefragmentStep step, int depth)
    {
        // Pending entries point to the name.
        Key = PendingCount == 0 ? new StreamName(Key.Data.Defragment()) : Key;
        return PendingIds.Defragment(ref step, depth);
    }
}
