using Trefoil.Primitives;

namespace Trefoil.Sharding.Planning;

/// <summary>Divides a number of slots. Pure.</summary>
internal static class Shares
{
    /// <summary>Splits a total by weight into integers, each less than 1 from its exact share.</summary>
    /// <remarks>Weights must not be negative, and 0 gets nothing. Leftover slots go first to entries whose current
    /// count in <paramref name="has"/> exceeds their rounded-down share.</remarks>
    public static IReadOnlyList<int> Proportional(int total, IReadOnlyList<double> weights, IReadOnlyList<int> has)
    {
        var sum = weights.Sum();
        if (sum <= 0)
        {
            return [.. weights.Select(_ => 0)];
        }

        var exact = weights.Select(weight => total * weight / sum).ToList();
        var shares = exact.Select(share => (int)Math.Floor(share)).ToArray();
        var order = Enumerable.Range(0, shares.Length).Where(i => weights[i] > 0)
            .OrderByDescending(i => has[i] > shares[i]).ThenByDescending(i => exact[i] - shares[i]).ThenBy(i => i).ToList();
        var left = total - shares.Sum();
        for (var i = 0; i < left; i++)
        {
            shares[order[i % order.Count]]++;
        }

        return shares;
    }

    /// <summary>Adds <paramref name="more"/> one at a time to the lowest count, and returns the new counts.</summary>
    public static IReadOnlyList<int> FillLowest(IReadOnlyList<int> has, int more)
    {
        var filled = has.ToArray();
        var lowest = new PriorityQueue<int, (int Count, int Index)>(has.Select((count, i) => (i, (count, i))));
        for (; more > 0 && lowest.Count > 0; more--)
        {
            var i = lowest.Dequeue();
            filled[i]++;
            lowest.Enqueue(i, (filled[i], i));
        }

        return filled;
    }

    /// <summary>Each primary's first and last slot, with the boundaries of <c>redis-cli --cluster create</c>.</summary>
    public static IReadOnlyList<(int First, int Last)> Even(int primaries)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(primaries, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(primaries, HashSlot.Count);
        var shares = new (int, int)[primaries];
        var perNode = (double)HashSlot.Count / primaries;
        var cursor = 0.0;
        var first = 0;
        for (var i = 0; i < primaries; i++)
        {
            var last = i == primaries - 1
                ? HashSlot.Count - 1
                : (int)Math.Round(cursor + perNode - 1, MidpointRounding.AwayFromZero);
            shares[i] = (first, last);
            first = last + 1;
            cursor += perNode;
        }

        return shares;
    }
}
