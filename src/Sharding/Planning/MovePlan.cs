namespace Trefoil.Sharding.Planning;

/// <summary>Plans slot moves between primaries. Pure and deterministic.</summary>
internal static class MovePlan
{
    /// <summary>Brings each holder to its target slot count, moving no slot twice or needlessly.</summary>
    /// <remarks>There is one target per holder, and the targets add up to the holders' total slots.</remarks>
    public static IReadOnlyList<Move> ToCounts(IReadOnlyList<Holder> holders, IReadOnlyList<int> targets)
    {
        var moves = new List<Move>();
        var wants = holders.Zip(targets, (holder, target) => (holder.Id, Lacks: target - holder.Count)).Where(want => want.Lacks > 0).ToList();
        var next = 0;
        for (var i = 0; i < holders.Count; i++)
        {
            // Give the last slots, so that a primary with a single range keeps a single range.
            var (give, _) = SlotRanges.TakeLast(holders[i].Ranges, Math.Max(0, holders[i].Count - targets[i]));
            while (give.Count > 0 && next < wants.Count)
            {
                var (taken, left) = SlotRanges.TakeFirst(give, wants[next].Lacks);
                moves.Add(new Move(holders[i].Id, wants[next].Id, taken));
                give = left;
                wants[next] = wants[next] with { Lacks = wants[next].Lacks - SlotRanges.Count(taken) };
                next += wants[next].Lacks == 0 ? 1 : 0;
            }
        }

        return moves;
    }

    /// <summary>Takes <paramref name="count"/> slots from the sources in proportion to their slot counts.</summary>
    public static IReadOnlyList<Move> Reshard(IReadOnlyList<Holder> sources, string target, int count)
    {
        var shares = Shares.Proportional(Math.Min(count, sources.Sum(source => source.Count)), [.. sources.Select(source => (double)source.Count)], [.. sources.Select(source => source.Count)]);
        return
        [
            .. sources.Zip(shares, (source, share) => new Move(source.Id, target, SlotRanges.TakeLast(source.Ranges, share).Taken))
                .Where(move => move.Ranges.Count > 0),
        ];
    }

    /// <summary>Moves the given slots from their current owners, skipping those that the target already has.</summary>
    public static IReadOnlyList<Move> ReshardRanges(IReadOnlyList<Holder> holders, string target, IReadOnlyList<SlotRange> ranges) =>
    [
        .. holders.Where(holder => holder.Id != target).Select(holder => new Move(holder.Id, target, SlotRanges.Common(holder.Ranges, ranges)))
            .Where(move => move.Ranges.Count > 0),
    ];

    /// <summary>Rebalances by weight, unless all are within <paramref name="threshold"/> % of their share.</summary>
    public static IReadOnlyList<Move> Rebalance(IReadOnlyList<Holder> holders, IReadOnlyList<double> weights, double threshold)
    {
        var total = holders.Sum(holder => holder.Count);
        var sum = weights.Sum();
        if (sum <= 0 || holders.Zip(weights).All(pair => IsLevel(pair.First.Count, total * pair.Second / sum, threshold)))
        {
            return [];
        }

        return ToCounts(holders, Shares.Proportional(total, weights, [.. holders.Select(holder => holder.Count)]));
    }

    /// <summary>Empties a holder into the others, smallest first, to even them out without taking from them.</summary>
    public static IReadOnlyList<Move> Drain(Holder leaving, IReadOnlyList<Holder> receivers)
    {
        var filled = Shares.FillLowest([.. receivers.Select(receiver => receiver.Count)], leaving.Count);
        var moves = new List<Move>();
        var left = leaving.Ranges;
        for (var i = 0; i < receivers.Count; i++)
        {
            (var taken, left) = SlotRanges.TakeFirst(left, filled[i] - receivers[i].Count);
            if (taken.Count > 0)
            {
                moves.Add(new Move(leaving.Id, receivers[i].Id, taken));
            }
        }

        return moves;
    }

    /// <summary>Splits moves into jobs of at most <paramref name="most"/> slots. A failure restarts one job.</summary>
    public static IReadOnlyList<Move> Jobs(IReadOnlyList<Move> moves, int most)
    {
        var jobs = new List<Move>();
        foreach (var move in moves)
        {
            for (var left = move.Ranges; left.Count > 0;)
            {
                (var taken, left) = SlotRanges.TakeFirst(left, most);
                jobs.Add(move with { Ranges = taken });
            }
        }

        return jobs;
    }

    private static bool IsLevel(int count, double ideal, double threshold) =>
        ideal == 0 ? count == 0 : Math.Abs(count - ideal) <= Math.Max(1, ideal * threshold / 100);
}
