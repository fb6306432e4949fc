using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Values;

namespace Trefoil.KeyValue.Store;

/// <summary>Changes inside sets. An empty set does not exist.</summary>
public sealed partial class SlotTable
{
    /// <summary>
    /// Adds a member to the set at <paramref name="key"/>, which is created (and given to <paramref name="existing"/>) if the key does not exist;
    /// false if the member was there.
    /// </summary>
    /// <remarks>The key holds a set or nothing: the caller has looked.</remarks>
    internal bool AddMember(ReadOnlySpan<byte> key, ref SetValue? existing, ReadOnlySpan<byte> member)
    {
        if (existing is not { } set)
        {
            Record(EffectKind.AddMember, key, member);
            existing = set = SetValue.Create(key);
            set.Add(member, _owner.Packing);
            Put(set.Entry);
            return true;
        }

        Readers?.ChangingMember(set.Entry, member, removes: false);
        var before = set.Bytes;
        if (!set.Add(member, _owner.Packing))
        {
            return false;
        }

        Record(EffectKind.AddMember, key, member);
        Bytes += set.Bytes - before;
        return true;
    }

    /// <summary>Removes a member; with the last one goes the key. False if there was no such member.</summary>
    internal bool RemoveMember(SetValue set, ReadOnlySpan<byte> member)
    {
        Readers?.ChangingMember(set.Entry, member, removes: true);
        var before = set.Bytes;
        if (!set.Remove(member))
        {
            return false;
        }

        Record(EffectKind.RemoveMember, set.Key, member);
        Bytes += set.Bytes - before;
        if (set.Count == 0)
        {
            TakeValue(set.Entry);
        }

        return true;
    }

    private bool ApplyToSet(ref EffectReader effect)
    {
        var set = Find(effect.Key, Replay).Set;
        switch (effect.Kind)
        {
            case EffectKind.AddMember:
                AddMember(effect.Key, ref set, effect.Bytes());
                return true;
            case EffectKind.RemoveMember:
                var member = effect.Bytes();
                _ = set is not null && RemoveMember(set.Value, member);
                return true;
            default:
                return false;
        }
    }
}
