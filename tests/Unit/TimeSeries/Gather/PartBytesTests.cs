using System.Globalization;
using System.Text;
using Google.Protobuf.Collections;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Gather.Messages;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>What nodes say to each other, byte by byte.</summary>
public sealed class PartBytesTests
{
    [Fact]
    public void The_bytes_of_each_part_stay_what_they_are()
    {
        var text = new StringBuilder();
        foreach (var part in Parts())
        {
            text.Append(CultureInfo.InvariantCulture, $"{part.GetType().Name}: {Convert.ToHexString(Write(part).Span).ToLowerInvariant()}\n");
        }

        Golden.Check("TimeSeries", "parts", text.ToString());
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Any_bytes_are_read_or_refused()
    {
        var (random, written) = (new Prng(4), Parts().Select(part => Write(part).ToArray()).ToList());
        for (var i = 0; i < Soak.Times(20_000, 2_000_000); i++)
        {
            byte[] bytes = [.. written[random.Below(written.Count)]];
            for (var changes = 1 + random.Below(4); changes > 0; changes--)
            {
                bytes[random.Below(bytes.Length)] = (byte)random.Next();
            }

            var reader = new PartReader();
            reader.Add(bytes);
            while (reader.Next() is not null)
            {
            }
        }
    }

    [Fact]
    public void A_condition_comes_back_as_it_was_however_long_it_is()
    {
        string[] conditions =
        [
            string.Join(" OR ", Enumerable.Range(0, 3000).Select(i => $"host = 'h{i}'")), "v > -5 AND (v / -w < 0.1 OR s =~ /a\\/b/) AND pow(v, 2) != 18446744073709551615", "a::float > 0.1000000000000000055511151231257827 AND x::tag != '' AND b = true AND v > 5m",
        ];
        foreach (var condition in conditions.Select(ConditionOf))
        {
            var terms = new RepeatedField<Term>();
            ConditionTerms.Write(condition, terms);

            Assert.True(ConditionTerms.TryRead(terms, out var read));
            Assert.Equal(condition.ToString(), read!.ToString());
            terms.RemoveAt(0);
            Assert.False(ConditionTerms.TryRead(terms, out _));
        }
    }

    [Fact]
    public void A_pattern_that_is_not_re2_is_refused() =>
        Assert.False(ConditionTerms.TryRead([new Term { Pattern = @"\p{IsGreek}" }], out _));

    private static Expression ConditionOf(string text) =>
        ((Statement.Select)AskedStore.Parse($"SELECT v FROM m WHERE {text}")[0]).Condition!;

    private static ReadOnlyMemory<byte> Write(Part part)
    {
        var writer = new PartWriter();
        writer.Write(part);
        return writer.Written;
    }

    private static IEnumerable<Part> Parts()
    {
        var rows = new RowTable(4);
        for (var i = 0; i < 10; i++)
        {
            rows.Add(1000 * i, [Cell.Of(i / 4.0), i % 3 == 0 ? default : Cell.Of($"t{i % 2}"), Cell.Of(true), default]);
        }

        yield return new Part.Schema(1, "m", [new Field(0, "v", FieldType.Float), new Field(1, "s", FieldType.Text)], ["host", "region"]) { Points = 300, Series = 5 };
        yield return new Part.Tagged(2, [new Tag("host", "a")]);
        yield return new Part.Begin("m", ["a", ""]);
        yield return new Part.Sums(1, new WindowSums(FieldType.Float, [0, 60], [new Partial { Count = 2, FloatSum = 0.1 }, new Partial { Count = 3, FloatSum = 5, Min = 7, MinTime = 61 }]));
        yield return new Part.Rows(0, 3, [new Tag("host", "a")], rows);
        yield return new Part.Refused("max-select-point limit exceeded: (600/500)");
        yield return new Part.End();
        yield return new Part.Progress(-2);
        yield return new Part.Behind();
    }
}
