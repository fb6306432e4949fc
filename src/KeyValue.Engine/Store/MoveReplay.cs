using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Applies a record that has a <see cref="KeyMove"/>, part by part.</summary>
/// <remarks>A table may have several parts, so it gets the record's LSN only after the last.</remarks>
internal static class MoveReplay
{
    /// <summary>Applies all parts. On failure, <paramref name="effect"/> is left at the failed effect.</summary>
    public static bool Apply(Keyspace keys, ulong lsn, ReadOnlySpan<byte> record, out EffectReader effect)
    {
        effect = default;
        foreach (var part in new RecordParts(record))
        {
            if (!ApplyPart(keys, lsn, part, out effect))
            {
                return false;
            }
        }

        Finish(keys, lsn, record);
        return true;
    }

    /// <summary>Applies one part, unless its tables already have the record.</summary>
    public static bool ApplyPart(Keyspace keys, ulong lsn, ReadOnlySpan<byte> part, out EffectReader effect)
    {
        effect = new EffectReader(part);
        if (!KeyMove.TryRead(part, out var move))
        {
            return keys.ApplyEffects(lsn, ref effect);
        }

        var (from, to) = (keys.Table(move.From), keys.Table(move.To));
        var (sourceLacks, targetLacks) = (from.LastLsn < lsn, to.LastLsn < lsn);
        Invariant.Check(sourceLacks == targetLacks, "a snapshot has a move in both of its tables or in neither");
        _ = sourceLacks && from.MoveTo(move.Key, to, move.Name);
        return true;
    }

    /// <summary>Gives the record's LSN to all of its tables.</summary>
    public static void Finish(Keyspace keys, ulong lsn, ReadOnlySpan<byte> record)
    {
        foreach (var part in new RecordParts(record))
        {
            if (RecordParts.TableOf(part) is < Tables.Count and var table)
            {
                Reach(keys.Table(table));
            }

            if (KeyMove.TryRead(part, out var move))
            {
                Reach(keys.Table(move.To));
            }
        }

        void Reach(SlotTable table) => table.LastLsn = Math.Max(table.LastLsn, lsn);
    }
}
