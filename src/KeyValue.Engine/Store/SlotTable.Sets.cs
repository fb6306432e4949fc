using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Changes inside sets. An empty set does not exist.</summary>
internal sealed partial class SlotTable
{
    /// <summary>Adds a member; false if it was present. A missing set is created and stored in
    /// <paramref name="existing"/>.</summary>
    /// <remarks>The caller has checked that the key is a set or absent.</remarks>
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

    /// <summary>Removes a member, and the key if the set becomes empty. False if the member is absent.</summary>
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
