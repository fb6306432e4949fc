using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>The large form of a sorted set: an index by member and a tree by score, which share their entries (the
/// member and 8 bytes of score).</summary>
internal struct IndexedScores()
{
    /// <summary>Callers must not modify it.</summary>
    public MemberIndex Members;

    /// <summary>Callers must not modify it.</summary>
    public ScoreTree Order = new();

    public readonly int Count => Members.Count;

    public readonly long Bytes => Members.Bytes + Order.Bytes;

    public static double ScoreOf(Entry entry) => entry.Header<double>();

    public readonly bool TryGet(ReadOnlySpan<byte> member, out double score)
    {
        var found = Members.Index.Find(member);
        score = found.Found ? ScoreOf(found.Entry) : 0;
        return found.Found;
    }

    /// <summary>Sets a member's score; true if the member is new.</summary>
    public bool Set(ReadOnlySpan<byte> member, double score)
    {
        var (hash, bits) = (KeyHash.Of(member), BitConverter.DoubleToInt64Bits(score));
        var found = Members.Index.Find(hash, member);
        if (!found.Found)
        {
            var added = Entry.Create(member, bits);
            Members.Add(hash, added);
            Order.Insert(score, added);
        }
        else if (found.Entry.Integer != bits)
        {
            Order.RemoveAt(RankOf(found.Entry));
            found.Entry.Header<double>() = score;
            Order.Insert(score, found.Entry);
        }

        return !found.Found;
    }

    /// <summary>Removes a member; false if there was none.</summary>
    public bool Remove(ReadOnlySpan<byte> member)
    {
        var found = Members.Index.Find(member);
        if (found.Found)
        {
            Order.RemoveAt(RankOf(found.Entry));
        }

        return Members.Remove(found);
    }

    public void RemoveRange(int rank, int count)
    {
        for (; count > 0; count--)
        {
            var entry = Order.Leaf(rank, out var position).Value.Items[position].Entry;
            Order.RemoveAt(rank);
            Members.Remove(Members.Index.Find(entry.Key));
        }
    }

    /// <inheritdoc cref="MemberIndex.Scan"/>
    public readonly ulong Scan(ulong cursor, int count, List<ScoredMember> found) =>
        Members.Scan(cursor, count, found, static entry => new ScoredMember(entry.Key.ToArray(), ScoreOf(entry)));

    /// <summary>Moves entries, index pages and leaf arrays. The few inner nodes are not moved.</summary>
    public ulong Defragment(ulong cursor)
    {
        var scores = this;
        return Members.Index.Defragment(cursor, entry =>
        {
            ref var leaf = ref scores.Order.Leaf(scores.RankOf(entry), out var position).Value;
            leaf.Defragment();
            return leaf.Items[position].Entry = entry.Defragment();
        }) % HashIndex.End;
    }

    public void Free()
    {
        Order.Free();
        Members.Free();
    }

    private readonly int RankOf(Entry entry) => Order.RankOf(ScoreBound.At(ScoreOf(entry), entry.Key));
}
