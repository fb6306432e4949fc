using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>One thing that is asked of a store, and what it does to a <see cref="PointModel"/>.</summary>
internal abstract record Operation
{
    private Operation()
    {
    }

    /// <summary>Points in the form of <see cref="SeriesWorld.Write"/>.</summary>
    public sealed record Write(string[] Points) : Operation;

    public sealed record Delete(string Measurement, long From, long To) : Operation;

    public sealed record Drop(string Measurement) : Operation;

    /// <summary>And made again, empty.</summary>
    public sealed record DropDatabase : Operation;
}

/// <summary>Random operations on few series and fields, so that they meet: points in order and out of it, again and again, and deletions.</summary>
internal sealed class SeriesHistory(Prng random, int span)
{
    private static readonly string[] Series = ["m,host=a", "m,host=b", "m", "n,host=a"];
    private long _front; // where most of what is written goes, as clocks do

    public Operation Next(int maxPoints) => random.Below(12) switch
    {
        0 => Range((from, to) => new Operation.Delete(random.Below(2) == 0 ? "m" : "n", from, to)),
        1 when random.Chance(0.3) => new Operation.Drop(random.Below(2) == 0 ? "m" : "n"),
        2 or 3 => new Operation.Write([.. Enumerable.Range(0, 1 + random.Below(maxPoints)).Select(_ => Point(Series[random.Below(4)], random.Below(span)))]),
        _ => Run(Series[random.Below(4)], 1 + random.Below(maxPoints)),
    };

    public T Range<T>(Func<long, long, T> make)
    {
        long first = random.Below(span), second = random.Below(span);
        return make(random.Chance(0.1) ? long.MinValue : Math.Min(first, second), random.Chance(0.1) ? long.MaxValue : Math.Max(first, second));
    }

    private Operation.Write Run(string series, int count) => new([.. Enumerable.Range(0, count).Select(_ => Point(series, _front++))]);

    private string Point(string series, long time)
    {
        var fields = new List<string>();
        while (fields.Count == 0)
        {
            Add(0.8, () => $"f={(random.Below(2000) / 100.0).ToString(CultureInfo.InvariantCulture)}");
            Add(0.4, () => $"i={random.Below(1000) - 500}i");
            Add(0.2, () => $"u={random.Next()}u");
            Add(0.2, () => $"b={(random.Chance(0.5) ? "true" : "false")}");
            Add(0.2, () => $"s=text{random.Below(5)}");
        }

        return $"{series} {string.Join(',', fields)} {time}";

        void Add(double chance, Func<string> field)
        {
            if (random.Chance(chance))
            {
                fields.Add(field());
            }
        }
    }
}

/// <summary>What a store should hold, in the simplest way: a value for each series, field and time.</summary>
internal sealed class PointModel
{
    private readonly SortedDictionary<string, SortedDictionary<long, string>> _columns = new(StringComparer.Ordinal);

    public PointModel()
    {
    }

    public PointModel(PointModel other)
    {
        foreach (var (name, values) in other._columns)
        {
            _columns[name] = new SortedDictionary<long, string>(values);
        }
    }

    public void Apply(Operation operation)
    {
        switch (operation)
        {
            case Operation.Write write:
                foreach (var point in write.Points)
                {
                    Add(point.Split(' '));
                }

                break;
            case Operation.Delete delete:
                Remove(delete.Measurement, delete.From, delete.To);
                break;
            case Operation.Drop drop:
                Remove(drop.Measurement, long.MinValue, long.MaxValue);
                break;
            case Operation.DropDatabase:
                _columns.Clear();
                break;
        }
    }

    /// <summary>A line for each series and field that has values in a range of time.</summary>
    public string Show(long from = long.MinValue, long to = long.MaxValue) =>
        string.Join('\n', _columns
            .Select(column => $"{column.Key}: {string.Join(' ', column.Value.Where(value => value.Key >= from && value.Key <= to).Select(value => $"{value.Key}={value.Value}"))}")
            .Where(line => !line.EndsWith(": ", StringComparison.Ordinal)));

    private void Add(string[] point)
    {
        foreach (var field in point[1].Split(','))
        {
            var (name, value) = (field.Split('=')[0], field.Split('=')[1]);
            var key = $"{point[0]} {name}";
            if (!_columns.TryGetValue(key, out var values))
            {
                values = _columns[key] = [];
            }

            values[long.Parse(point[2], CultureInfo.InvariantCulture)] = name is "i" or "u" ? value[..^1] : value;
        }
    }

    private void Remove(string measurement, long from, long to)
    {
        foreach (var (name, values) in _columns)
        {
            if (name.Split(' ', ',')[0] == measurement)
            {
                foreach (var time in values.Keys.Where(time => time >= from && time <= to).ToList())
                {
                    values.Remove(time);
                }
            }
        }
    }
}
