namespace Trefoil.Assertions.Reliability;

/// <summary>Tells outliers by the median absolute deviation. It only subtracts and multiplies, as all machines do
/// alike.</summary>
internal static class Outliers
{
    /// <summary>Generous, because the deviation of a handful of numbers is often far too small.</summary>
    private const double Deviations = 20;

    /// <summary>How far from their median numbers may be. It is 0 if at least half of them are at the median.</summary>
    public static double Reach(IEnumerable<double> numbers, double median)
    {
        double[] distances = [.. numbers.Select(number => Math.Abs(number - median))];
        Array.Sort(distances);
        return Deviations * distances[(distances.Length - 1) / 2];
    }

    public static double[] SortedNumbers(ReadOnlySpan<Observation> claims)
    {
        var (numbers, count) = (new double[claims.Length], 0);
        foreach (ref readonly var claim in claims)
        {
            numbers[count] = claim.Number;
            count += double.IsNaN(claim.Number) ? 0 : 1;
        }

        Array.Resize(ref numbers, count);
        Array.Sort(numbers);
        return numbers;
    }

    /// <summary>Moves outliers to the edge of the reach, so that one wild number does not hide how precise the
    /// others are.</summary>
    public static void Clamp(Span<Observation> claims, double leastReach)
    {
        var numbers = SortedNumbers(claims);
        var median = numbers[numbers.Length / 2];
        var reach = Math.Max(leastReach, Reach(numbers, median));
        foreach (ref var claim in reach > 0 ? claims : [])
        {
            claim.Number = Math.Clamp(claim.Number, median - reach, median + reach);
        }
    }
}
