using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>When an entry was last delivered, and how often.</summary>
internal readonly record struct Delivery(StreamId Id, long DeliveredMs, long Deliveries);

/// <summary>An entry that was delivered but not acknowledged. The consumer owns the name's memory.</summary>
internal readonly struct PendingEntry(Delivery delivery, StreamName owner) : ITreeItem<StreamId>
{
    public Delivery Delivery => delivery;

    public StreamId Id => delivery.Id;

    public long DeliveredMs => delivery.DeliveredMs;

    public long Deliveries => delivery.Deliveries;

    /// <summary>Missing only while a stream is read from RDB, where the consumers come last.</summary>
    public StreamName Owner => owner;

    public ReadOnlySpan<byte> Consumer => owner.Text;

    public StreamId Key => delivery.Id;

    public void Retain()
    {
    }

    public void Release()
    {
    }

    public bool Defragment(ref DefragmentStep step, int depth) => true;
}

/// <summary>A consumer's reference to one of its group's pending entries.</summary>
internal readonly record struct PendingId(StreamId Key) : ITreeItem<StreamId>
{
    public void Retain()
    {
    }

    public void Release()
    {
    }

    public bool Defragment(ref DefragmentStep step, int depth) => true;
}
