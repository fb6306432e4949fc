using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Applies records of another cluster's log on a standby's primary, which logs them under its own
/// LSNs.</summary>
/// <remarks>The caller holds <see cref="SlotLocks"/> throughout, and ends with <see cref="Commit"/>. So the records
/// become one, together with the position after them.</remarks>
/// <param name="keys">A standalone store.</param>
/// <param name="position">What the store has applied so far.</param>
/// <param name="nowMs">The wall clock. Nothing expires by it.</param>
internal sealed class SourceReplay(Keyspace keys, SourcePosition position, long nowMs)
{
    /// <summary>With this as the time, no key has expired.</summary>
    private const long BeforeAll = long.MinValue;

    private SourcePosition _stored = position;

    public SourcePosition Position { get; private set; } = position;

    /// <summary>Whether this version can read a record, and each of its keys is in its own table.</summary>
    public static bool IsReadable(ReadOnlySpan<byte> record)
    {
        if (EpochRecord.TryRead(record, out _, out _) || new EffectReader(record).IsClearAll)
        {
            return true;
        }

        foreach (var part in new RecordParts(record))
        {
            if (!KeyMove.TryRead(part, out _) && !HasKnownEffects(part))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Applies the next record, which must be readable. False if it does not fit the keys.</summary>
    public bool TryApply(ulong epoch, ReadOnlySpan<byte> record)
    {
        if (new EffectReader(record).IsClearAll)
        {
            // This cannot share a record with the position. With the position just before it, it may be repeated.
            Commit();
            keys.Clear();
        }
        else if (!EpochRecord.TryRead(record, out _, out _) && !TryApplyParts(record))
        {
            Position = Position with { IsTorn = true };
            return false;
        }

        Position = Position with { Epoch = epoch, Lsn = Position.Lsn + 1 };
        return true;
    }

    public void Commit() => Store(Position);

    private static bool HasKnownEffects(ReadOnlySpan<byte> part)
    {
        var effect = new EffectReader(part);
        var isValid = !effect.IsClearAll;
        for (ReadOnlySpan<byte> known = default; isValid && effect.Next(); known = effect.Key)
        {
            effect.Arguments();
            var isInItsTable = effect.Slot >= HashSlot.Count || effect.Kind == EffectKind.ClearSlot
                || (!known.IsEmpty && known == effect.Key) || HashSlot.Of(effect.Key) == effect.Slot;
            isValid = isInItsTable && effect.Kind != EffectKind.Move;
        }

        return isValid && !effect.Failed;
    }

    private bool TryApplyParts(ReadOnlySpan<byte> record)
    {
        MarkIfLong(record.Length);
        foreach (var part in new RecordParts(record))
        {
            if (KeyMove.TryRead(part, out var move))
            {
                Move(move);
            }
            else if (!TryApplyEffects(part))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryApplyEffects(ReadOnlySpan<byte> part)
    {
        var effect = new EffectReader(part);
        var table = keys.Locks.Join(effect.Slot);
        while (effect.Next())
        {
            if (!table.Repeat(ref effect))
            {
                return false;
            }
        }

        if (effect.Slot == Tables.Catalog)
        {
            _stored = _stored with { Generation = 0 }; // The source may have cleared the catalog, or set this entry.
            keys.ReadLayout();
        }

        return true;
    }

    /// <summary>A snapshot or backup that runs here may need the value in the log, although the source's did
    /// not.</summary>
    private void Move(KeyMove move)
    {
        var (from, to) = (keys.Locks.Join(move.From), keys.Locks.Join(move.To));
        if (keys.Locks.HasRoomForMove(from, to) && keys.Moves.TryPin(from, to, nowMs))
        {
            from.MoveTo(move.Key, to, move.Name);
            keys.Locks.RecordMove(move);
        }
        else if (from.Contains(move.Key, BeforeAll))
        {
            MarkIfLong(from.BytesOf(move.Key, BeforeAll));
            ValueTransfer.Move(from, move.Key, to, move.Name, BeforeAll, mayHandOver: false);
        }
    }

    /// <summary>The log splits a very long record. A failover between the pieces must not lead to a repetition.</summary>
    private void MarkIfLong(long bytes)
    {
        if (bytes + keys.Locks.CountOpenBytes() > keys.Log!.SplitBytes / 2)
        {
            Store(Position with { IsTorn = true });
        }
    }

    private void Store(SourcePosition next)
    {
        if (_stored.IsTorn)
        {
            keys.Locks.Commit(); // The mark stays until the last piece is logged.
        }

        if (next != _stored)
        {
            Catalog.SetPosition(keys.Locks.Join(Tables.Catalog), _stored = next);
        }

        keys.Locks.Commit();
    }
}
