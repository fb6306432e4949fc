using Trefoil.Primitives;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>A slots decorator that forwards every call, with hooks for oracles and planted bugs.</summary>
internal sealed class PassingSlots(IMigratingSlots slots) : IMigratingSlots
{
    public Action<IReadOnlyList<SlotRange>>? AfterFreeze { get; init; }

    /// <summary>Receives the log's end once the records that a target imported are in the log.</summary>
    public Action<ulong>? AfterCommit { get; init; }

    public bool KeepsEarlierAttempts { get; init; }

    public ulong Unlocked { get; init; }

    public bool ClearsNothing { get; init; }

    public bool FreezesNothing { get; init; }

    public bool ReadsNothing { get; init; }

    public ulong LastLsn => slots.LastLsn;

    bool IMigratingSlots.IsBusy => slots.IsBusy;

    public bool StartReading(MigrationId id) => slots.StartReading(id);

    public void StopReading(MigrationId id) => slots.StopReading(id);

    public ulong CopySlot(int slot, ByteWriter target) => slots.CopySlot(slot, target) + Unlocked;

    ulong IMigratingSlots.Synced(ulong lsn) => slots.Synced(lsn);

    ulong? IMigratingSlots.CopySlice(MigrationId id, int slot, ByteWriter target) =>
        slots.CopySlice(id, slot, target) + Unlocked;

    public bool Read(ref ulong nextLsn, IReadOnlyList<SlotRange> ranges, Func<int, ulong> copiedTo, int maxBytes, ByteWriter target) =>
        slots.Read(ref nextLsn, ranges, ReadsNothing ? _ => ulong.MaxValue : copiedTo, maxBytes, target);

    public ulong? Freeze(IReadOnlyList<SlotRange> ranges)
    {
        var lsn = FreezesNothing ? slots.LastLsn : slots.Freeze(ranges);
        AfterFreeze?.Invoke(ranges);
        return lsn;
    }

    public void Thaw(IReadOnlyList<SlotRange> ranges) => slots.Thaw(ranges);

    public ulong Clear(IReadOnlyList<SlotRange> ranges) => ClearsNothing ? slots.LastLsn : slots.Clear(ranges);

    public string? BeginImport(IReadOnlyList<SlotRange> ranges, bool mayHoldKeys) =>
        KeepsEarlierAttempts && mayHoldKeys ? null : slots.BeginImport(ranges, mayHoldKeys);

    public string? Apply(ReadOnlySpan<byte> record) => slots.Apply(record);

    public ulong Commit()
    {
        var lsn = slots.Commit();
        AfterCommit?.Invoke(lsn);
        return lsn;
    }

    public void Park(IReadOnlyList<SlotRange> ranges, bool on) => slots.Park(ranges, on);

    public bool TakeFlushed() => slots.TakeFlushed();
}
