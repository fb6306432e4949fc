using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>A filter skips terms, and yet agrees with computing the whole condition.</summary>
public sealed class PointFilterTests
{
    private static readonly Expression.Reference[] Names = [new("a"), new("b")];

    private static readonly Dictionary<Expression.Reference, int> Slots = new() { [Names[0]] = 0, [Names[1]] = 1 };

    private static readonly string[] Literals =
        ["1", "2", "-3", "2.0", "2.5", "9007199254740993", "18446744073709551615", "'x'", "''", "true", "false"];

    private static readonly Cell[] Cells =
    [
        default, Cell.Of(0L), Cell.Of(2L), Cell.Of(-3L), Cell.Of(2.0), Cell.Of(2.5), Cell.Of(double.NaN), Cell.Of("x"),
        Cell.Of(""), Cell.Of(true), Cell.Of(false), Cell.Of(1L << 53), Cell.Of((1L << 53) + 1), Cell.Of(ulong.MaxValue),
    ];

    [Fact]
    public void Random_conditions_hold_for_the_same_points_as_their_formulas()
    {
        var random = new Prng(3);
        string Pick(params string[] choices) => choices[random.Below(choices.Length)];
        string Comparison() => random.Below(100) switch
        {
            0 => "a + 1",
            < 10 => $"{Pick(Literals)} {Pick("<", "=", ">=")} b",
            _ => $"{Pick("a", "b")} {Pick("=", "=", "=", "=", "!=", "<", "<=", ">", ">=")} {Pick(Literals)}",
        };
        string Run(string op, int most, Func<string> term) =>
            $"({string.Join(op, Enumerable.Range(0, 1 + random.Below(most)).Select(_ => term()))})";

        for (var round = 0; round < 150; round++)
        {
            var text = round % 3 == 0
                ? Run(" AND ", 16, () => $"a != {Pick(Literals[..6])} AND b != {Pick(Literals[(7 + (round % 2))..9])}")
                : Run(" AND ", 2, () => Run(" OR ", 20, () => Run(" AND ", 4, Comparison)));
            var condition = Parse(text);
            var filter = new PointFilters(Slots, CancellationToken.None).Compile(condition);
            var formula = Formulas.Compile(condition, SlotOf, floatDivision: false, CancellationToken.None);
            foreach (var point in Cells.SelectMany(a => Cells.Select(b => new[] { a, b })))
            {
                if (filter(point) != (formula(point) == Cell.Of(true)))
                {
                    Assert.Fail($"{text} for a = {point[0]} and b = {point[1]}");
                }
            }
        }
    }

    /// <summary>A pattern throws once the query is stopped, and so shows that its term was tried.</summary>
    [Theory]
    [InlineData("a = #")]
    [InlineData("a >= #.0 AND a < #.5")]
    public void A_long_or_tries_only_the_terms_that_can_hold(string term)
    {
        var terms = Enumerable.Range(0, 100).Select(i => $"b =~ /y/ AND {term.Replace("#", $"{2 * i}")}");
        using var stop = new CancellationTokenSource();
        var filter = new PointFilters(Slots, stop.Token).Compile(Parse(string.Join(" OR ", terms)));
        var text = Cell.Of(new string('x', 1 << 20));
        stop.Cancel();

        Assert.False(filter([Cell.Of(51L), text]));
        Assert.Throws<OperationCanceledException>(() => filter([Cell.Of(50L), text]));
    }

    private static int SlotOf(Expression part) => Array.IndexOf<Expression>(Names, part);

    private static Expression Parse(string condition) =>
        Assert.IsType<Statement.Select>(AskedStore.Parse($"SELECT a FROM m WHERE {condition}")[0]).Condition!;
}
