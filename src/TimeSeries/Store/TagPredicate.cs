using System.Text.RegularExpressions;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Which series are meant. A tag that a series does not have compares as the empty text.</summary>
internal abstract record TagPredicate
{
    private TagPredicate()
    {
    }

    /// <summary>The tag has exactly this value.</summary>
    public sealed record Equal(string Key, string Value) : TagPredicate
    {
        internal override IEnumerable<Tag> Required => Value.Length == 0 ? [] : [new(Key, Value)];

        internal override bool Holds(Series series) => TagReader.Is(series.ValueOf(Key), Value);

        /// <summary>Without a value the tag is missing: that is in no list.</summary>
        internal override SeriesList Narrow(TagIndex index) => Value.Length == 0 ? index.All : index.Find(Key, Value);
    }

    /// <summary>The pattern is found in the tag's value.</summary>
    public sealed record Matches(string Key, Regex Pattern) : TagPredicate
    {
        private readonly Dictionary<string, bool> _known = new(StringComparer.Ordinal); // a value is on many series

        internal override bool Holds(Series series)
        {
            var value = series[Key];
            if (!_known.TryGetValue(value, out var matches))
            {
                matches = _known[value] = Pattern.IsMatch(value);
            }

            return matches;
        }
    }

    /// <summary>The other does not hold.</summary>
    public sealed record Not(TagPredicate Inner) : TagPredicate
    {
        internal override bool Holds(Series series) => !Inner.Holds(series);

        internal override int Comparisons => Inner.Comparisons;
    }

    /// <summary>Both hold.</summary>
    public sealed record And(TagPredicate Left, TagPredicate Right) : TagPredicate
    {
        internal override IEnumerable<Tag> Required => Left.Required.Concat(Right.Required);

        internal override bool Holds(Series series) => Left.Holds(series) && Right.Holds(series);

        internal override int Comparisons => Left.Comparisons + Right.Comparisons;

        internal override SeriesList Narrow(TagIndex index)
        {
            var (left, right) = (Left.Narrow(index), Right.Narrow(index));
            return left.Count <= right.Count ? left : right;
        }
    }

    /// <summary>One holds, or both.</summary>
    public sealed record Or(TagPredicate Left, TagPredicate Right) : TagPredicate
    {
        internal override bool Holds(Series series) => Left.Holds(series) || Right.Holds(series);

        internal override int Comparisons => Left.Comparisons + Right.Comparisons;
    }

    /// <summary>A pattern of a query is found in the tag's value.</summary>
    internal sealed record Finds(string Key, Expression.Pattern Pattern, CancellationToken Stop) : TagPredicate
    {
        internal override bool Holds(Series series) => Pattern.IsMatch(series[Key], Stop);
    }

    /// <summary>The tag has one of these values: many comparisons joined by OR, as one lookup.</summary>
    internal sealed record OneOf(string Key, HashSet<string> Values) : TagPredicate
    {
        internal override bool Holds(Series series) => Values.Contains(series[Key]);
    }

    /// <summary>Tags that every series has that is meant.</summary>
    internal virtual IEnumerable<Tag> Required => [];

    /// <summary>The most comparisons that <see cref="Holds"/> makes for one series.</summary>
    internal virtual int Comparisons => 1;

    /// <summary>Whether the series is meant. One thread at a time: patterns remember what they were asked.</summary>
    internal abstract bool Holds(Series series);

    /// <summary>A list that has all series that are meant, and perhaps others.</summary>
    internal virtual SeriesList Narrow(TagIndex index) => index.All;
}
