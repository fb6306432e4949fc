using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Intersection, union and difference of sorted sets (and sets): returned, counted or stored.</summary>
internal static class SortedSetAlgebra
{
    private enum Operation
    {
        Union,
        Intersection,
        Difference,
    }

    private enum Aggregate
    {
        Sum,
        Min,
        Max,
    }

    public static void ZUnion(CommandContext context) => Answer(context, Operation.Union);

    public static void ZInter(CommandContext context) => Answer(context, Operation.Intersection);

    public static void ZDiff(CommandContext context) => Answer(context, Operation.Difference);

    public static void ZUnionStore(CommandContext context) => Store(context, Operation.Union, "zunionstore"u8);

    public static void ZInterStore(CommandContext context) => Store(context, Operation.Intersection, "zinterstore"u8);

    public static void ZDiffStore(CommandContext context) => Store(context, Operation.Difference, "zdiffstore"u8);

    public static void ZInterCard(CommandContext context)
    {
        if (!TrySources(context, 1, out var sources))
        {
            return;
        }

        long limit = 0;
        for (var i = 2 + sources.Length; i < context.Count; i += 2)
        {
            if (!context.Is(i, "LIMIT"u8) || i + 1 == context.Count)
            {
                context.SyntaxError();
                return;
            }

            if (!context.TryInteger(i + 1, 0, out limit, DataErrors.NegativeLimit))
            {
                return;
            }
        }

        var count = 0L;
        Intersect(sources, Aggregate.Sum, (_, _) => ++count != limit);
        context.Reply.Integer(count);
    }

    private static void Answer(CommandContext context, Operation operation)
    {
        if (!TrySources(context, 1, out var sources) || !TryOptions(context, 1, operation, sources, out var aggregate, out var withScores))
        {
            return;
        }

        var result = Run(operation, sources, aggregate);
        var nested = context.Reply.Protocol == 3;
        context.Reply.Array(withScores && !nested ? 2 * result.Count : result.Count);
        foreach (var member in result)
        {
            context.Reply.Member(member.Member, member.Score, withScores, nested);
        }
    }

    private static void Store(CommandContext context, Operation operation, ReadOnlySpan<byte> name)
    {
        if (!TrySources(context, 2, out var sources) || !TryOptions(context, 2, operation, sources, out var aggregate, out _))
        {
            return;
        }

        var result = Run(operation, sources, aggregate);
        SlabHeap.RequireRoom(result.Bytes);
        using var destination = context.StoreAt(1, KeyEvents.SortedSet, name);
        SortedSetValue? stored = null;
        foreach (var member in result)
        {
            context.Table().SetScore(context[1], ref stored, member.Member, member.Score);
        }

        context.Reply.Integer(result.Count);
    }

    private static SortedSetValue Run(Operation operation, ScoreSource[] sources, Aggregate aggregate)
    {
        var result = Garbage.Temporary(SortedSetValue.Create([]));
        result.Unpack(); // The packed form would lose the sign of -0.
        switch (operation)
        {
            case Operation.Union:
                Unite(BySize(sources, aggregate), aggregate, result);
                break;
            case Operation.Intersection:
                Intersect(sources, aggregate, (member, score) =>
                {
                    SlabHeap.RequireRoom();
                    result.Set(member, score);
                    return true;
                });
                break;
            default:
                var others = new Subtrahends(sources[0], sources[1..]);
                sources[0].Visit((member, score) =>
                {
                    if (!others.Contain(member))
                    {
                        SlabHeap.RequireRoom();
                        result.Set(member, score);
                    }

                    return true;
                });
                break;
        }

        return result;
    }

    private static void Unite(ScoreSource[] sources, Aggregate aggregate, SortedSetValue result)
    {
        foreach (var source in sources)
        {
            source.Visit((member, score) =>
            {
                score = Weighted(score, source.Weight);
                SlabHeap.RequireRoom();
                result.Set(member, result.TryGet(member, out var before) ? Combine(before, score, aggregate) : score);
                return true;
            });
        }
    }

    /// <summary>Scans the smallest input and probes the others by ascending size. Float sums depend on order.</summary>
    private static void Intersect(ScoreSource[] sources, Aggregate aggregate, Func<ReadOnlySpan<byte>, double, bool> found)
    {
        sources = BySize(sources, aggregate);
        sources[0].Visit((member, score) =>
        {
            score = Weighted(score, sources[0].Weight);
            foreach (var source in sources.AsSpan(1))
            {
                if (!source.TryGet(member, out var other))
                {
                    return true;
                }

                score = Combine(score, other * source.Weight, aggregate);
            }

            return found(member, score);
        });
    }

    private static ScoreSource[] BySize(ScoreSource[] sources, Aggregate aggregate) =>
    [
        .. RepeatedKeys.Merged(sources, source => source.Entry, same => Merge(same, aggregate))
            .OrderBy(source => source.Count),
    ];

    /// <summary>Inputs of one key, as fewer with the same result. A sum may round differently.</summary>
    private static ScoreSource[] Merge(ScoreSource[] same, Aggregate aggregate)
    {
        if (aggregate != Aggregate.Sum)
        {
            return [same.MinBy(source => source.Weight)!, same.MaxBy(source => source.Weight)!];
        }

        same[0].Weight = same.Sum(source => source.Weight);
        return [same[0]];
    }

    /// <summary>Infinity times zero counts as 0, and so does infinity minus infinity: Redis' convention.</summary>
    private static double Weighted(double score, double weight) => double.IsNaN(score * weight) ? 0 : score * weight;

    private static double Combine(double score, double other, Aggregate aggregate) => aggregate switch
    {
        Aggregate.Min => other < score ? other : score,
        Aggregate.Max => other > score ? other : score,
        _ => Weighted(score + other, 1),
    };

    private static bool TrySources(CommandContext context, int numberAt, out ScoreSource[] sources)
    {
        sources = [];
        if (!context.TryInteger(numberAt, out var number))
        {
            return false;
        }

        if (number < 1)
        {
            context.Reply.Error($"ERR at least 1 input key is needed for '{context.Command.Name}' command");
            return false;
        }

        if (number > context.Count - numberAt - 1)
        {
            context.SyntaxError();
            return false;
        }

        sources = new ScoreSource[number];
        for (var i = 0; i < number; i++)
        {
            var entry = context.Table(numberAt + 1 + i).Read(context[numberAt + 1 + i], context.NowMs);
            if (entry.Exists && entry.SortedSet is null && entry.Set is null)
            {
                context.Reply.Error(DataErrors.WrongType);
                return false;
            }

            sources[i] = new ScoreSource(entry);
        }

        return true;
    }

    private static bool TryOptions(
        CommandContext context, int numberAt, Operation operation, ScoreSource[] sources, out Aggregate aggregate, out bool withScores)
    {
        (aggregate, withScores) = (Aggregate.Sum, false);
        var weighs = operation != Operation.Difference;
        for (var i = numberAt + 1 + sources.Length; i < context.Count; i++)
        {
            if (weighs && i + sources.Length < context.Count && context.Is(i, "WEIGHTS"u8))
            {
                if (!TryWeights(context, i + 1, sources))
                {
                    return false;
                }

                i += sources.Length;
            }
            else if (weighs && i + 1 < context.Count && context.Is(i, "AGGREGATE"u8) && TryAggregate(context, i + 1, ref aggregate))
            {
                i++;
            }
            else if (numberAt == 1 && context.Is(i, "WITHSCORES"u8))
            {
                withScores = true;
            }
            else
            {
                context.SyntaxError();
                return false;
            }
        }

        return true;
    }

    private static bool TryWeights(CommandContext context, int first, ScoreSource[] sources)
    {
        for (var i = 0; i < sources.Length; i++)
        {
            if (!DoubleText.TryParse(context[first + i], out var weight))
            {
                context.Reply.Error(DataErrors.WeightNotFloat);
                return false;
            }

            sources[i].Weight = weight;
        }

        return true;
    }

    private static bool TryAggregate(CommandContext context, int index, ref Aggregate aggregate)
    {
        if (context.Is(index, "SUM"u8))
        {
            aggregate = Aggregate.Sum;
            return true;
        }

        if (context.Is(index, "MIN"u8))
        {
            aggregate = Aggregate.Min;
            return true;
        }

        aggregate = Aggregate.Max;
        return context.Is(index, "MAX"u8);
    }
}
