using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The readers of one slot, to which its mutators announce each change before they make it.</summary>
/// <remarks>A slot has this object only while it has readers. Every call is under the slot's lock.</remarks>
internal sealed class SlotReaders
{
    /// <summary>More list elements than this are moved out of their list for a reader, and not copied.</summary>
    private const int CopiedElements = 8;

    private readonly List<SlotReader> _readers = [];

    public void Add(SlotReader reader) => _readers.Add(reader);

    public void Remove(SlotReader reader, SlotTable table)
    {
        if (_readers.Remove(reader) && _readers.Count == 0)
        {
            table.Readers = null;
        }
    }

    /// <summary>The key is about to be created, replaced, removed or given an expiry, or to grow at its end.</summary>
    public void Changing(ReadOnlySpan<byte> key)
    {
        foreach (var reader in _readers)
        {
            reader.Changing(key);
        }
    }

    /// <summary>A field or member of an existing value is about to be set or removed.</summary>
    public void ChangingMember(Entry value, ReadOnlySpan<byte> member, bool removes)
    {
        foreach (var reader in _readers)
        {
            (reader.Changing(value.Key) as MemberWalk)?.Changing(new KeyEntry(value), member, removes);
        }
    }

    public void RemovingRanks(SortedSetValue set, int rank, int count)
    {
        foreach (var reader in _readers)
        {
            if (reader.Changing(set.Key) is MemberWalk walk)
            {
                for (var range = set.Range(rank, count, reverse: false); range.MoveNext();)
                {
                    walk.Changing(new KeyEntry(set.Entry), range.Current.Member, removes: true);
                }
            }
        }
    }

    /// <summary>This many list elements are about to be removed at a position, and one may be inserted.</summary>
    public void Splicing(ListValue list, int index, int removed, bool inserts)
    {
        foreach (var reader in _readers)
        {
            if (reader.Changing(list.Key) is ListWalk walk)
            {
                if (removed > 0)
                {
                    walk.Removing(index, removed, list);
                }

                if (inserts)
                {
                    walk.Inserting(index);
                }
            }
        }
    }

    /// <summary>Removes elements from a list, for its slot, which has called <see cref="Changing"/>.</summary>
    public void RemoveElements(ListValue list, int index, int count)
    {
        if (count <= CopiedElements)
        {
            Splicing(list, index, count, inserts: false);
            list.RemoveRange(index, count);
            return;
        }

        var removed = ListValue.Create([]);
        list.RemoveRange(index, count, removed);
        var memory = new Retained(removed.Entry).Hold();
        foreach (var reader in _readers)
        {
            (reader.Changing(list.Key) as ListWalk)?.Removing(index, count, removed, memory);
        }

        memory.Release();
    }

    /// <summary>Bytes of a string, which need not exist, are about to be written.</summary>
    public void Writing(ReadOnlySpan<byte> key, KeyEntry value, int offset, int length)
    {
        foreach (var reader in _readers)
        {
            (reader.Changing(key) as StringWalk)?.Writing(value, offset, length);
        }
    }

    public void Removed(ReadOnlySpan<byte> key)
    {
        foreach (var reader in _readers)
        {
            reader.Removed(key);
        }
    }

    public void Renamed(ReadOnlySpan<byte> key, ReadOnlySpan<byte> to)
    {
        foreach (var reader in _readers)
        {
            if (reader.Unfollow(key) is { } walk)
            {
                reader.Follow(walk, to.ToArray());
            }
        }
    }

    public void Moved(ReadOnlySpan<byte> key, SlotTable table, ReadOnlySpan<byte> to)
    {
        foreach (var reader in _readers)
        {
            if (reader.Unfollow(key) is { } walk)
            {
                reader.FollowMove(walk, table, to.ToArray());
            }
        }
    }

    /// <summary>Whether a reader needs this key's value, and cannot follow it to another table.</summary>
    public bool MustKeep(ReadOnlySpan<byte> key)
    {
        foreach (var reader in _readers)
        {
            if (!reader.MayFollowMove && reader.WalkOf(key) is not null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The slot no longer needs an entry. True if readers still do; they then free it.</summary>
    public bool Retain(Entry entry)
    {
        Retained? memory = null;
        foreach (var reader in _readers)
        {
            // A collection that has moved to a new entry leaves one of another type behind.
            if (reader.WalkOf(entry.Key)?.Head.Type == entry.Type)
            {
                reader.Unfollow(entry.Key)!.Retain(new KeyEntry(entry), memory ??= new Retained(entry));
            }
        }

        return memory is not null;
    }

    /// <summary>Hands all the slot's keys to these readers, which detach from the slot and free the keys.</summary>
    public void Retain(HashIndex keys)
    {
        var memory = new Retained(keys);
        _readers.ForEach(reader => reader.Flushed(keys, memory));
    }
}
