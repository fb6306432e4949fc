using System.Buffers.Binary;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>A large sorted set in ascending order, which is the cheapest to read and to build again.</summary>
internal sealed class ScoreWalk(KeyEntry entry) : MemberWalk(entry, entry.SortedSet!.Value.Count)
{
    /// <summary>The cursor: everything below this score and member has been passed.</summary>
    private (double Score, byte[] Member) _next = (double.NegativeInfinity, []);

    private ScoreBound Cursor => ScoreBound.At(_next.Score, _next.Member);

    protected override bool IsAhead(
        KeyEntry value, ReadOnlySpan<byte> member, Span<byte> score, out ReadOnlySpan<byte> old)
    {
        var exists = value.SortedSet!.Value.TryGet(member, out var number);
        BinaryPrimitives.WriteDoubleLittleEndian(score, number);
        old = score;
        return exists && !Cursor.IsAbove(number, member);
    }

    protected override long Advance(KeyEntry value, ISlotSink sink, long work)
    {
        Span<byte> score = stackalloc byte[sizeof(double)];
        var set = value.SortedSet!.Value;
        var (rank, done) = (set.RankOf(Cursor), 0L);
        for (var range = set.Range(rank, set.Count - rank, reverse: false); Left > 0 && range.MoveNext();)
        {
            var member = range.Current;
            if (done >= work)
            {
                _next = (member.Score, member.Member.ToArray());
                return done;
            }

            BinaryPrimitives.WriteDoubleLittleEndian(score, member.Score);
            done += Written.Contains(member.Member) ? SliceLimits.ItemWork : Give(sink, member.Member, score);
        }

        return Left == 0 ? done : throw new InvalidOperationException("A sorted set ended before all of it was read.");
    }
}
