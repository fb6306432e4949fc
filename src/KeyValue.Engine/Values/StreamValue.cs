using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A stream: blocks of entries in the order of their IDs, and consumer groups. It may be empty.</summary>
internal readonly struct StreamValue(Entry entry) : IKeyedValue<StreamValue>
{
    /// <summary>The maximum total size of one entry's names and values.</summary>
    public const int MaxEntryBytes = RdbStreamNode.MaxEntryBytes;

    /// <summary>A change of one group. Its arguments are passed, so that it need not be a closure.</summary>
    public delegate TResult GroupChange<in T, out TResult>(ref StreamGroup group, T arguments)
        where T : allows ref struct;

    public Entry Entry => entry;

    public ReadOnlySpan<byte> Key => entry.Key;

    public long Bytes => entry.Bytes + Head.Bytes;

    public long Length => Head.Length;

    /// <summary>The number of entries ever added.</summary>
    public long EntriesAdded => Head.EntriesAdded;

    /// <summary>New entries must be above this ID.</summary>
    public StreamId LastId => Head.LastId;

    public StreamId MaxDeletedId => Head.MaxDeletedId;

    /// <summary>The ID of the first entry; 0-0 if there is none.</summary>
    public StreamId FirstId
    {
        get
        {
            var offset = Length == 0 ? 0 : Head.Blocks.First.Start;
            return Length == 0 ? default : Head.Blocks.First.Read(ref offset).Id;
        }
    }

    public int BlockCount => Head.Blocks.Count;

    public int IndexNodes => Head.Blocks.Nodes;

    public SharedTree<StreamId, StreamBlock>.Cursor Blocks => Head.Blocks.GetEnumerator();

    public int GroupCount => Head.Groups.Count;

    /// <summary>In the order of their names.</summary>
    public SharedTree<StreamName, StreamGroup>.Cursor Groups => Head.Groups.GetEnumerator();

    private ref Header Head => ref entry.Header<Header>();

    public static StreamValue? Of(Entry entry) => entry.Exists && entry.Type == EntryType.Stream ? new(entry) : null;

    public static StreamValue Create(ReadOnlySpan<byte> key, long expireAtMs = Entry.NoExpiry) =>
        new(Entry.Create(EntryType.Stream, key, default(Header), expireAtMs));

    public StreamRange Range(StreamId first, StreamId last, bool reverse = false) =>
        new(Head.Blocks, first, last, reverse);

    public bool TryGet(StreamId id, out StreamEntry found)
    {
        var range = Range(id, id);
        var exists = range.MoveNext();
        found = exists ? range.Current : default;
        return exists;
    }

    public bool Contains(StreamId id) => TryGet(id, out _);

    public bool HasEntryAbove(StreamId id) => id.Next is { } next && Range(next, StreamId.Max).MoveNext();

    public StreamGroup? Group(ReadOnlySpan<byte> name) => Head.Groups.Find(new StreamName.Probe(name));

    /// <summary>Whether an entry with these fields would start a new block.</summary>
    public bool NeedsBlockFor(ReadOnlySpan<byte> packed, StreamLimits limits) =>
        Length == 0 || !Head.Blocks.Last.HasRoomFor(PackedFields.Of(packed), limits);

    /// <summary>How many entries trimming to a length would remove. A limit of 0 means unlimited.</summary>
    public long CountBeyond(long maxLength, bool wholeBlocks, long limit)
    {
        var (excess, count) = (Math.Max(0, Length - maxLength), 0L);
        for (var blocks = Blocks; count < excess && blocks.MoveNext();)
        {
            var next = count + blocks.Current.Count;
            if ((limit > 0 && next > limit) || (wholeBlocks && next > excess))
            {
                break;
            }

            count = Math.Min(next, excess);
        }

        return count;
    }

    /// <summary>How many entries trimming to an ID would remove. A limit of 0 means unlimited.</summary>
    public long CountBefore(StreamId minId, bool wholeBlocks, long limit)
    {
        var count = 0L;
        foreach (var block in Blocks)
        {
            if ((limit > 0 && count + block.Count > limit) || (wholeBlocks && block.LastAppended >= minId))
            {
                break;
            }

            block.Seek(minId, out var below);
            count += below;
            if (below < block.Count)
            {
                break;
            }
        }

        return count;
    }

    /// <summary>Adds an entry above <see cref="LastId"/>.</summary>
    public void Append(StreamId id, ReadOnlySpan<byte> packed, bool startsBlock)
    {
        ref var head = ref Head;
        var reserve = 0;
        if (head.Length > 0)
        {
            ref var last = ref head.Blocks.Edit(StreamId.Max);
            head.Bytes -= last.Bytes;
            startsBlock |= !last.CanHold(packed);
            if (startsBlock)
            {
                last.Shrink();
                reserve = last.End;
            }
            else
            {
                last.Append(id, packed);
            }

            head.Bytes += last.Bytes;
        }

        if (startsBlock || head.Length == 0)
        {
            Add(StreamBlock.Create(id, packed, reserve));
        }

        (head.LastId, head.Length, head.EntriesAdded) = (id, head.Length + 1, head.EntriesAdded + 1);
    }

    /// <summary>Frees the capacity reserved for further entries.</summary>
    public void Shrink()
    {
        if (Length > 0)
        {
            ref var last = ref Head.Blocks.Edit(StreamId.Max);
            Head.Bytes -= last.Bytes;
            last.Shrink();
            Head.Bytes += last.Bytes;
        }
    }

    /// <summary>Removes an existing entry.</summary>
    public void Remove(StreamId id)
    {
        ref var head = ref Head;
        ref var block = ref head.Blocks.Edit(id);
        if (block.Count == 1)
        {
            RemoveBlock(block.Key);
        }
        else
        {
            head.Bytes -= block.Bytes;
            block.Remove(id);
            head.Bytes += block.Bytes;
        }

        head.Length--;
        head.MaxDeletedId = id > head.MaxDeletedId ? id : head.MaxDeletedId;
    }

    /// <summary>Removes the oldest entries, at most <see cref="Length"/>.</summary>
    public void RemoveFirst(long count)
    {
        ref var head = ref Head;
        head.Length -= count;
        while (count > 0)
        {
            var (key, entries) = (head.Blocks.First.Key, head.Blocks.First.Count);
            if (entries <= count)
            {
                RemoveBlock(key);
            }
            else
            {
                head.Blocks.Edit(key).RemoveFirst((int)count);
            }

            count -= entries;
        }
    }

    /// <summary>No entry may be above <paramref name="lastId"/>.</summary>
    public void SetIds(StreamId lastId, long entriesAdded, StreamId maxDeletedId) =>
        (Head.LastId, Head.EntriesAdded, Head.MaxDeletedId) = (lastId, entriesAdded, maxDeletedId);

    /// <summary>Creates or moves a group.</summary>
    public void SetGroup(ReadOnlySpan<byte> name, StreamId lastId, long entriesRead)
    {
        ref var head = ref Head;
        if (Group(name) is null)
        {
            var created = new StreamGroup(name);
            head.Groups.TryAdd(created, ref head.Bytes);
            head.Bytes += created.Bytes;
        }

        ref var group = ref head.Groups.Edit(new StreamName.Probe(name));
        (group.LastId, group.EntriesRead) = (lastId, entriesRead);
    }

    public void RemoveGroup(ReadOnlySpan<byte> name)
    {
        if (Head.Groups.TryRemove(new StreamName.Probe(name), ref Head.Bytes, out var group))
        {
            Head.Bytes -= group.Bytes;
            Garbage.Free(group.Bytes, () => group.Release());
        }
    }

    /// <summary>Changes an existing group, and returns what the change returns.</summary>
    public TResult ChangeGroup<T, TResult>(ReadOnlySpan<byte> name, T arguments, GroupChange<T, TResult> change)
        where T : allows ref struct
    {
        ref var group = ref Head.Groups.Edit(new StreamName.Probe(name));
        var before = group.Bytes;
        var result = change(ref group, arguments);
        Head.Bytes += group.Bytes - before;
        return result;
    }

    /// <summary>Takes a read-only snapshot in constant time. Any thread may free it.</summary>
    public StreamValue Snapshot()
    {
        Head.Blocks.Retain();
        Head.Groups.Retain();
        return new(entry.With([], Entry.NoExpiry));
    }

    public StreamValue Copy(ReadOnlySpan<byte> key)
    {
        var copy = Create(key, entry.ExpireAtMs);
        foreach (var block in Blocks)
        {
            copy.Add(block.Copy());
        }

        copy.Head.Length = Length;
        foreach (var (kind, arguments) in StreamPieces.WithoutEntries(this))
        {
            StreamEffects.Apply(copy, kind, arguments.Span);
        }

        return copy;
    }

    public void FreeContents()
    {
        Head.Blocks.Release();
        Head.Groups.Release();
    }

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    public ulong Defragment(ulong cursor)
    {
        var step = new DefragmentStep(cursor);
        var isDone = (step.First(0) > 0 || (Head.Blocks.Defragment(ref step, 1) && step.MoveTo(0, 1)))
            && Head.Groups.Defragment(ref step, 1);
        return isDone ? 0 : step.Cursor;
    }

    private void Add(StreamBlock block)
    {
        Head.Blocks.TryAdd(block, ref Head.Bytes);
        Head.Bytes += block.Bytes;
    }

    private void RemoveBlock(StreamId key)
    {
        Head.Blocks.TryRemove(key, ref Head.Bytes, out var block);
        Head.Bytes -= block.Bytes;
        block.Release();
    }

    private struct Header
    {
        public SharedTree<StreamId, StreamBlock> Blocks;
        public SharedTree<StreamName, StreamGroup> Groups;
        public StreamId LastId;
        public StreamId MaxDeletedId;
        public long Length;
        public long EntriesAdded;
        public long Bytes;
    }
}
