using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Changes inside lists. An empty list does not exist.</summary>
internal sealed partial class SlotTable
{
    /// <summary>Pushes an element onto one end of a list, creating the list if needed, and returns the list.</summary>
    /// <remarks>The caller has checked that the key is a list or absent. The element must not alias the list.</remarks>
    internal ListValue Push(ReadOnlySpan<byte> key, ListValue? existing, ReadOnlySpan<byte> element, bool atHead)
    {
        Record(atHead ? EffectKind.PushHead : EffectKind.PushTail, key, element);
        if (existing is not { } list)
        {
            list = ListValue.Create(key);
            list.Insert(0, element, _owner.Packing);
            Put(list.Entry);
            return list;
        }

        Readers?.Splicing(list, atHead ? 0 : list.Count, removed: 0, inserts: true);
        var before = list.Bytes;
        list.Insert(atHead ? 0 : list.Count, element, _owner.Packing);
        Bytes += list.Bytes - before;
        return list;
    }

    /// <summary>Inserts an element before the existing one at <paramref name="index"/>.</summary>
    internal void InsertElement(ListValue list, int index, ReadOnlySpan<byte> element)
    {
        Record(EffectKind.InsertElement, list.Key, index, element);
        Readers?.Splicing(list, index, removed: 0, inserts: true);
        var before = list.Bytes;
        list.Insert(index, element, _owner.Packing);
        Bytes += list.Bytes - before;
    }

    internal void SetElement(ListValue list, int index, ReadOnlySpan<byte> element)
    {
        Record(EffectKind.SetElement, list.Key, index, element);
        Readers?.Splicing(list, index, removed: 1, inserts: true);
        var before = list.Bytes;
        list.Replace(index, element, _owner.Packing);
        list.Shrink(_owner.Packing);
        Bytes += list.Bytes - before;
    }

    /// <summary>Removes a range of elements, and the key if the list becomes empty.</summary>
    internal void RemoveElements(ListValue list, int index, int count)
    {
        if (count <= 0)
        {
            return;
        }

        Record(EffectKind.RemoveElements, list.Key, index, count);
        if (count == list.Count)
        {
            TakeValue(list.Entry);
            return;
        }

        var before = list.Bytes;
        if (Readers is null)
        {
            list.RemoveRange(index, count);
        }

        Readers?.RemoveElements(list, index, count);
        list.Shrink(_owner.Packing);
        Bytes += list.Bytes - before;
    }

    private bool ApplyToList(ref EffectReader effect)
    {
        var list = Find(effect.Key, Replay).List;
        switch (effect.Kind)
        {
            case EffectKind.PushHead:
                Push(effect.Key, list, effect.Bytes(), atHead: true);
                return true;
            case EffectKind.PushTail:
                Push(effect.Key, list, effect.Bytes(), atHead: false);
                return true;
            case EffectKind.RemoveElements:
                var (first, count) = (effect.Number(), effect.Number());
                if (list is not null && IsWithin(first, count, list.Value.Count))
                {
                    RemoveElements(list.Value, (int)first, (int)count);
                }

                return true;
            case EffectKind.SetElement:
                first = effect.Number();
                var element = effect.Bytes();
                if (list is not null && IsWithin(first, 1, list.Value.Count))
                {
                    SetElement(list.Value, (int)first, element);
                }

                return true;
            case EffectKind.InsertElement:
                first = effect.Number();
                element = effect.Bytes();
                if (list is not null && IsWithin(first, 1, list.Value.Count))
                {
                    InsertElement(list.Value, (int)first, element);
                }

                return true;
            default:
                return false;
        }
    }

    /// <summary>Removes the key of a value that has become, or is about to become, empty.</summary>
    private void TakeValue(Entry entry) => Take(_index.Find(entry.Key));

    private static bool IsWithin(long first, long count, int all) => first >= 0 && count >= 0 && first <= all && count <= all - first;
}
