using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Changes inside sorted sets. An empty sorted set does not exist.</summary>
internal sealed partial class SlotTable
{
    /// <summary>Sets a member's score, which must not be NaN; true if the member is new. A missing set is created and
    /// stored in <paramref name="existing"/>.</summary>
    /// <remarks>The caller has checked that the key is a sorted set or absent. The member must not alias the
    /// set.</remarks>
    internal bool SetScore(ReadOnlySpan<byte> key, ref SortedSetValue? existing, ReadOnlySpan<byte> member, double score)
    {
        Record(EffectKind.SetScore, key, BitConverter.DoubleToInt64Bits(score), member);
        if (existing is not { } set)
        {
            existing = set = SortedSetValue.Create(key);
            set.Set(member, score, _owner.Packing);
            Put(set.Entry);
            return true;
        }

        Readers?.ChangingMember(set.Entry, member, removes: false);
        var before = set.Bytes;
        var created = set.Set(member, score, _owner.Packing);
        Bytes += set.Bytes - before;
        return created;
    }

    /// <summary>Removes a member, and the key if the set becomes empty. False if the member is absent.</summary>
    internal bool RemoveScore(SortedSetValue set, ReadOnlySpan<byte> member)
    {
        Readers?.ChangingMember(set.Entry, member, removes: true);
        var before = set.Bytes;
        if (!set.Remove(member))
        {
            return false;
        }

        Record(EffectKind.RemoveScore, set.Key, member);
        Bytes += set.Bytes - before;
        if (set.Count == 0)
        {
            TakeValue(set.Entry);
        }

        return true;
    }

    /// <summary>Removes a range of members by rank, and the key if the set becomes empty.</summary>
    internal void RemoveRanks(SortedSetValue set, int rank, int count)
    {
        if (count <= 0)
        {
            return;
        }

        Record(EffectKind.RemoveRanks, set.Key, rank, count);
        if (count == set.Count)
        {
            TakeValue(set.Entry);
            return;
        }

        Readers?.RemovingRanks(set, rank, count);
        var before = set.Bytes;
        set.RemoveRange(rank, count);
        Bytes += set.Bytes - before;
    }

    private bool ApplyToSortedSet(ref EffectReader effect)
    {
        var set = Find(effect.Key, Replay).SortedSet;
        switch (effect.Kind)
        {
            case EffectKind.SetScore:
                var score = BitConverter.Int64BitsToDouble(effect.Number());
                if (double.IsNaN(score))
                {
                    return false;
                }

                SetScore(effect.Key, ref set, effect.Bytes(), score);
                return true;
            case EffectKind.RemoveScore:
                var member = effect.Bytes();
                _ = set is not null && RemoveScore(set.Value, member);
                return true;
            case EffectKind.RemoveRanks:
                var (rank, count) = (effect.Number(), effect.Number());
                if (set is not null && IsWithin(rank, count, set.Value.Count))
                {
                    RemoveRanks(set.Value, (int)rank, (int)count);
                }

                return true;
            default:
                return false;
        }
    }
}
