using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>An ordered store in which something happens right after the next snapshot, or before flushes.</summary>
internal sealed class InterruptedStore : IOrderedStore
{
    private readonly MemoryOrderedStore _store = new();

    public Action? Interruption { get; set; }

    public Action? BeforeFlush { get; set; }

    /// <summary>Replaces each snapshot, for example with one that counts.</summary>
    public Func<OrderedSnapshot, OrderedSnapshot> Wrap { get; set; } = snapshot => snapshot;

    public ulong AppliedLsn => _store.AppliedLsn;

    public ulong FlushedLsn => _store.FlushedLsn;

    public OrderedSnapshot Snapshot()
    {
        var snapshot = _store.Snapshot();
        var interruption = Interruption;
        Interruption = null;
        interruption?.Invoke();
        return Wrap(snapshot);
    }

    public void Write(OrderedBatch batch) => _store.Write(batch);

    public void Flush()
    {
        BeforeFlush?.Invoke();
        _store.Flush();
    }

    public bool TryGet(ReadOnlySpan<byte> key, ByteWriter value) => _store.TryGet(key, value);

    public bool Contains(ReadOnlySpan<byte> key) => _store.Contains(key);

    public OrderedCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) => _store.Scan(from, to, reverse);

    public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => _store.ApproximateBytes(from, to);

    public void Dispose() => _store.Dispose();
}
