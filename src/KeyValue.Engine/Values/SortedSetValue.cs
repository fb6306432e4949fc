using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A sorted set: packed in one array while small, otherwise indexed by member and ordered by a tree.</summary>
/// <remarks>A set that outgrew the packed form (<see cref="PackingLimits"/>) never returns to it. Every range query
/// uses ranks: <see cref="RankOf(in ScoreBound)"/> of a bound, then <see cref="Range"/>. Like Redis' listpack, the
/// packed form turns -0 into 0. Not thread-safe: guarded by the slot's lock.</remarks>
internal readonly struct SortedSetValue(Entry entry) : IKeyedValue<SortedSetValue>
{
    public int Count => IsPacked ? State.Packed.Count : Indexed.Count;

    public long Bytes => entry.Bytes + (IsPacked ? State.Packed.Bytes : State.Indexed.Bytes + Indexed.Bytes);

    /// <summary>True in the packed form, which OBJECT ENCODING reports as listpack (otherwise skiplist).</summary>
    public bool IsPacked => !State.Indexed.Exists;

    /// <summary>The members of a set that is not packed.</summary>
    public ref IndexedScores Indexed => ref State.Indexed.Value;

    public Entry Entry => entry;

    public ReadOnlySpan<byte> Key => entry.Key;

    private ref Header State => ref entry.Header<Header>();

    public static SortedSetValue? Of(Entry entry) => entry.Exists && entry.Type == EntryType.SortedSet ? new(entry) : null;

    /// <summary>An empty value, which the caller owns.</summary>
    public static SortedSetValue Create(ReadOnlySpan<byte> key, long expireAtMs = Entry.NoExpiry) =>
        new(Entry.Create(EntryType.SortedSet, key, default(Header), expireAtMs));

    public SortedSetValue Copy(ReadOnlySpan<byte> key)
    {
        var copy = Create(key, entry.ExpireAtMs);
        if (IsPacked)
        {
            copy.State.Packed = State.Packed.Copy();
            return copy;
        }

        copy.Unpack();
        foreach (var member in this)
        {
            copy.Set(member.Member, member.Score);
        }

        return copy;
    }

    public bool TryGet(ReadOnlySpan<byte> member, out double score)
    {
        if (!IsPacked)
        {
            return Indexed.TryGet(member, out score);
        }

        var offset = State.Packed.Find(member);
        score = offset >= 0 ? State.Packed.ScoreAt(offset) : 0;
        return offset >= 0;
    }

    /// <summary>Sets a score (not NaN); true if the member is new. The member must not point into this set.</summary>
    public bool Set(ReadOnlySpan<byte> member, double score, PackingLimits? limits = null)
    {
        if (!IsPacked)
        {
            return Indexed.Set(member, score);
        }

        limits ??= PackingLimits.Default;
        var offset = State.Packed.Find(member);
        if (offset >= 0)
        {
            State.Packed.Remove(offset, 1);
        }
        else if (!PackingLimits.HasRoom(Count, limits.SortedEntries)
            || member.Length > Math.Min(limits.SortedLength, PackedScores.MaxLength))
        {
            Unpack();
            return Indexed.Set(member, score);
        }

        State.Packed.Insert(score == 0 ? 0 : score, member);
        return offset < 0;
    }

    /// <summary>Removes a member; false if there was none.</summary>
    public bool Remove(ReadOnlySpan<byte> member)
    {
        if (!IsPacked)
        {
            return Indexed.Remove(member);
        }

        var offset = State.Packed.Find(member);
        if (offset >= 0)
        {
            State.Packed.Remove(offset, 1);
        }

        return offset >= 0;
    }

    public void RemoveRange(int rank, int count)
    {
        if (!IsPacked)
        {
            Indexed.RemoveRange(rank, count);
        }
        else
        {
            State.Packed.Remove(State.Packed.OffsetOf(rank), count);
        }
    }

    /// <summary>The number of members before the bound.</summary>
    public int RankOf(in ScoreBound bound) => IsPacked ? State.Packed.RankOf(bound, out _) : Indexed.Order.RankOf(bound);

    /// <summary>The member at a rank (0..<see cref="Count"/> − 1).</summary>
    public ScoredMemberView At(int rank)
    {
        var range = Range(rank, 1, reverse: false);
        range.MoveNext();
        return range.Current;
    }

    /// <summary>All members, ascending.</summary>
    public ScoreRange GetEnumerator() => Range(0, Count, reverse: false);

    /// <summary>Enumerates <paramref name="count"/> members from a rank, up or down. That many must exist.</summary>
    public ScoreRange Range(int rank, int count, bool reverse)
    {
        if (count <= 0)
        {
            return default;
        }

        if (IsPacked)
        {
            return new ScoreRange(ref State.Packed, rank, count, reverse);
        }

        var leaf = Indexed.Order.Leaf(rank, out var position);
        return new ScoreRange(leaf, position, count, reverse);
    }

    /// <summary>Adds at least <paramref name="count"/> members if available, or all of a packed set. Returns the next
    /// cursor, 0 at the end. A full scan returns every member that is present throughout.</summary>
    public ulong Scan(ulong cursor, int count, List<ScoredMember> found)
    {
        if (!IsPacked)
        {
            return Indexed.Scan(cursor, count, found);
        }

        foreach (var member in this)
        {
            found.Add(member.Copy());
        }

        return 0;
    }

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    public ulong Defragment(ulong cursor)
    {
        if (IsPacked)
        {
            State.Packed.Defragment();
            return 0;
        }

        State.Indexed = State.Indexed.Defragment();
        return Indexed.Defragment(cursor);
    }

    public void FreeContents()
    {
        State.Packed.Free();
        if (!IsPacked)
        {
            Indexed.Free();
            State.Indexed.Free();
        }
    }

    /// <summary>Changes a packed set to the indexed form.</summary>
    public void Unpack()
    {
        var indexed = new Native<IndexedScores>(new IndexedScores());
        foreach (var member in this)
        {
            indexed.Value.Set(member.Member, member.Score);
        }

        State.Packed.Free();
        State = new Header { Indexed = indexed };
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Header
    {
        public Native<IndexedScores> Indexed;
        public PackedScores Packed;
    }
}
