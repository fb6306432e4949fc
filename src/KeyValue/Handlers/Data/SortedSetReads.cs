using System.Globalization;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Commands that query a sorted set's members and counts.</summary>
internal static class SortedSetReads
{
    public static void ZCard(CommandContext context)
    {
        if (context.TryRead<SortedSetValue>(1, out var set))
        {
            context.Reply.Integer(set?.Count ?? 0);
        }
    }

    public static void ZScore(CommandContext context)
    {
        if (context.TryRead<SortedSetValue>(1, out var set))
        {
            ScoreOrNull(context, set, 2);
        }
    }

    public static void ZMScore(CommandContext context)
    {
        if (!context.TryRead<SortedSetValue>(1, out var set))
        {
            return;
        }

        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            ScoreOrNull(context, set, i);
        }
    }

    public static void ZRank(CommandContext context) => Rank(context, reverse: false);

    public static void ZRevRank(CommandContext context) => Rank(context, reverse: true);

    public static void ZCount(CommandContext context) => Count(context, RangeKind.Score);

    public static void ZLexCount(CommandContext context) => Count(context, RangeKind.Lex);

    /// <summary>As in Redis, an absent key gets its reply before the options are parsed.</summary>
    public static void ZScan(CommandContext context)
    {
        if (!ScanOptions.TryCursor(context, 2, out var cursor) || !context.TryRead<SortedSetValue>(1, out var set))
        {
            return;
        }

        ScanOptions options = default;
        if (set is not null && !ScanOptions.TryParse(context, 3, allowType: false, out options))
        {
            return;
        }

        var found = new List<ScoredMember>();
        var next = set?.Scan(cursor, options.Count, found) ?? 0;
        context.Reply.Array(2);
        context.Reply.BulkInteger((long)next);
        var mark = context.Reply.Length;
        var count = 0;
        Span<byte> digits = stackalloc byte[DoubleFormat.MaxBytes];
        foreach (var (member, score) in found)
        {
            if (options.Accepts(member))
            {
                context.Reply.Bulk(member);
                count += options.NamesOnly ? 1 : 2;
                if (!options.NamesOnly)
                {
                    context.Reply.Bulk(digits[..ScanScore(score, set!.Value.IsPacked, digits)]);
                }
            }
        }

        context.Reply.ArrayAt(mark, count);
    }

    /// <summary>Writes a member and optional score: flat in RESP2, a pair in RESP3 if <c>nested</c>.</summary>
    public static void Member(this RespWriter reply, ReadOnlySpan<byte> member, double score, bool withScore, bool nested)
    {
        if (withScore && nested)
        {
            reply.Array(2);
        }

        reply.Bulk(member);
        if (withScore)
        {
            reply.Double(score);
        }
    }

    /// <summary>Valkey's ZSCAN prints the scores of a large set with 17 digits, unlike its other commands.</summary>
    private static int ScanScore(double score, bool isPacked, Span<byte> into)
    {
        if (isPacked || !double.IsFinite(score))
        {
            return DoubleFormat.Format(score, into);
        }

        score.TryFormat(into, out var length, "g17", CultureInfo.InvariantCulture);
        return length;
    }

    private static void ScoreOrNull(CommandContext context, SortedSetValue? set, int index)
    {
        if (set is not null && set.Value.TryGet(context[index], out var score))
        {
            context.Reply.Double(score);
        }
        else
        {
            context.Reply.Null();
        }
    }

    private static void Rank(CommandContext context, bool reverse)
    {
        var withScore = context.Count > 3;
        if (context.Count > 4)
        {
            context.WrongArity();
        }
        else if (withScore && !context.Is(3, "WITHSCORE"u8))
        {
            context.SyntaxError();
        }
        else if (context.TryRead<SortedSetValue>(1, out var set))
        {
            Rank(context.Reply, set, context[2], reverse, withScore);
        }
    }

    private static void Rank(RespWriter reply, SortedSetValue? found, ReadOnlySpan<byte> member, bool reverse, bool withScore)
    {
        if (found is { } set && set.TryGet(member, out var score))
        {
            var rank = set.RankOf(ScoreBound.At(score, member));
            if (withScore)
            {
                reply.Array(2);
            }

            reply.Integer(reverse ? set.Count - 1 - rank : rank);
            if (withScore)
            {
                reply.Double(score);
            }
        }
        else if (withScore)
        {
            reply.NullArray();
        }
        else
        {
            reply.Null();
        }
    }

    private static void Count(CommandContext context, RangeKind kind)
    {
        if (SortedSetBounds.TryParse(context, kind, 2, 3, out var bounds) && context.TryRead<SortedSetValue>(1, out var set))
        {
            context.Reply.Integer(set is null ? 0 : bounds.Of(set.Value).Count);
        }
    }
}
