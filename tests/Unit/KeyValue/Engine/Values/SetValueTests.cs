using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Values;

public sealed class SetValueTests
{
    [Theory]
    [InlineData(1, 20, 0.0)]
    [InlineData(2, 100, 0.3)]
    [InlineData(3, 300, 0.02)]
    [InlineData(4, 2000, 0.0)]
    public void A_set_agrees_with_a_model_in_every_form(ulong seed, int span, double words)
    {
        using var heap = new HeapWatch();
        var random = new Prng(seed);
        var set = SetValue.Create([]);
        var model = new HashSet<string>();
        for (var step = 0; step < 5000; step++)
        {
            var number = random.Below(span) * (long)(random.Below(4) == 0 ? -100_000_000_000 : 1);
            var member = random.Chance(words) ? $"m{number}" : number.ToString(CultureInfo.InvariantCulture);
            var bytes = Encoding.ASCII.GetBytes(member);
            if (random.Below(3) > 0)
            {
                Assert.Equal(model.Add(member), set.Add(bytes));
            }
            else
            {
                Assert.Equal(model.Remove(member), set.Remove(bytes));
            }

            Assert.Equal(model.Contains(member), set.Contains(bytes));
            Assert.Equal((model.Count, heap.Bytes), (set.Count, set.Bytes));
            if (step % 100 == 0)
            {
                HeapWatch.Defragment(set.Entry);
            }
        }

        Assert.Equal(model.Order(StringComparer.Ordinal), Members(set).Order(StringComparer.Ordinal));
        Assert.Contains(Encoding.ASCII.GetString(set.Random(random)), model);
        heap.Free(set.Entry);
    }

    [Fact]
    public void Integers_stay_sorted_until_the_513th_or_a_word()
    {
        using var heap = new HeapWatch();
        var set = SetValue.Create([]);
        for (var i = 512; i > 0; i--)
        {
            set.Add(Encoding.ASCII.GetBytes($"{i * 1000}"));
        }

        Assert.True(set.IsIntegers);
        Assert.Equal(Enumerable.Range(1, 512).Select(i => $"{i * 1000}"), Members(set));
        set.Add("1"u8);
        Assert.False(set.IsIntegers);
        Assert.Equal(513, Members(set).Distinct().Count());

        var few = SetValue.Create([]);
        few.Add("7"u8);
        few.Add("-9223372036854775808"u8);
        few.Add("seven"u8);
        Assert.False(few.IsIntegers);
        few.Remove("seven"u8);
        few.Remove("7"u8);
        Assert.Equal(["-9223372036854775808"], Members(few));
        heap.Free(set.Entry, few.Entry);
    }

    [Fact]
    public void Scanning_a_large_set_returns_every_member_that_stays_while_it_grows()
    {
        using var heap = new HeapWatch();
        var set = SetValue.Create([]);
        for (var i = 0; i < 1000; i++)
        {
            set.Add(Encoding.ASCII.GetBytes($"member:{i}"));
        }

        var seen = new HashSet<string>();
        ulong cursor = 0;
        var grown = 0;
        do
        {
            var found = new List<byte[]>();
            cursor = set.Scan(cursor, 10, found);
            seen.UnionWith(found.Select(Encoding.ASCII.GetString));
            for (var i = 0; i < 100 && grown < 20_000; i++)
            {
                set.Add(Encoding.ASCII.GetBytes($"later:{grown++}"));
            }
        }
        while (cursor != 0);

        Assert.Superset(Enumerable.Range(0, 1000).Select(i => $"member:{i}").ToHashSet(), seen);
        heap.Free(set.Entry);
    }

    private static List<string> Members(SetValue set)
    {
        var members = new List<string>();
        foreach (var member in set)
        {
            members.Add(Encoding.ASCII.GetString(member));
        }

        return members;
    }
}
