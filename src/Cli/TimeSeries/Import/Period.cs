using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Unix nanoseconds from <paramref name="First"/> to <paramref name="Last"/>, both included.</summary>
internal readonly record struct Period(long First, long Last)
{
    public const long SecondNs = 1_000_000_000;

    public static Period All => new(-LineReader.TimeLimit, LineReader.TimeLimit);

    public bool IsEmpty => First > Last;

    public Int128 Length => (Int128)Last - First + 1;

    public string Condition => FormattableString.Invariant($"time >= {First} AND time <= {Last}");

    public Period From(long time) => this with { First = Math.Max(First, time) };

    public Period Before(long time) => this with { Last = Math.Min(Last, time - 1) };

    public IEnumerable<Period> Split(int parts)
    {
        var (first, length) = (First, Length);
        long Start(int part) => (long)(first + (length * part / parts));
        return Enumerable.Range(0, parts).Select(part => new Period(Start(part), Start(part + 1) - 1));
    }
}
