using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Export;

namespace Trefoil.Backup.Points;

/// <summary>A record and the number of its part in a <see cref="PointLayout"/>. Valid until the next is read.</summary>
internal readonly record struct PlacedRecord(int Part, SeriesRecord Record);

/// <summary>Merges streams that are sorted by part, series and time. Of equal points and fields the last writer wins.</summary>
internal static class PointMerge
{
    private static readonly Comparer<PointValue> Order =
        Comparer<PointValue>.Create(static (left, right) => PointValue.Compare(left, right));

    /// <summary>The caller may change the records that it gets.</summary>
    public static async IAsyncEnumerable<PlacedRecord> Of(IEnumerable<IAsyncEnumerable<PlacedRecord>> streams)
    {
        List<Head> all = [.. streams.Select(stream => new Head(stream.GetAsyncEnumerator()))];
        try
        {
            foreach (var head in all)
            {
                await head.AdvanceAsync();
            }

            var merged = new SeriesRecord();
            while (Lowest(all) is [var first, ..] heads)
            {
                var (part, name) = (first.Part, first.Name);
                while (heads.Count > 0)
                {
                    if (heads.Find(head => head.HasGroupBefore(heads)) is { } untouched)
                    {
                        yield return untouched.Stream.Current;
                        await untouched.AdvanceAsync();
                        heads.RemoveAll(head => head.HasLeft(part, name));
                        continue;
                    }

                    // No later record of any stream has a point up to this time.
                    var limitNs = heads.Min(head => head.LastNs);
                    merged.Name = name;
                    merged.Values.Clear();
                    foreach (var head in heads)
                    {
                        if (head.Take(limitNs, merged.Values))
                        {
                            await head.AdvanceAsync();
                        }
                    }

                    if (heads.Count > 1)
                    {
                        Resolve(merged.Values, 0, laterWins: false);
                    }

                    heads.RemoveAll(head => head.HasLeft(part, name));
                    yield return new(part, merged);
                }
            }
        }
        finally
        {
            foreach (var head in all)
            {
                await head.Stream.DisposeAsync();
            }
        }
    }

    /// <summary>Sorts the values from an index on, and keeps one for each time and field.</summary>
    /// <param name="list">The values of one series.</param>
    /// <param name="start">The index.</param>
    /// <param name="laterWins">They are of one batch, so their order decides and not their versions.</param>
    public static void Resolve(List<PointValue> list, int start, bool laterWins)
    {
        var values = CollectionsMarshal.AsSpan(list)[start..];
        var sorted = 1;
        while (sorted < values.Length && PointValue.Compare(values[sorted - 1], values[sorted]) < 0)
        {
            sorted++;
        }

        if (sorted >= values.Length)
        {
            return;
        }

        var kept = 0;
        foreach (var value in values.ToArray().Order(Order))
        {
            if (kept == 0 || PointValue.Compare(values[kept - 1], value) != 0)
            {
                values[kept++] = value;
            }
            else if (laterWins || value.Replaces(values[kept - 1]))
            {
                values[kept - 1] = value;
            }
        }

        CollectionsMarshal.SetCount(list, start + kept);
    }

    private static List<Head> Lowest(List<Head> all)
    {
        var lowest = new List<Head>();
        foreach (var head in all.Where(head => !head.HasEnded))
        {
            var order = lowest.Count == 0 ? 0 : head.CompareTo(lowest[0].Part, lowest[0].Name);
            if (order < 0)
            {
                lowest.Clear();
            }

            if (order <= 0)
            {
                lowest.Add(head);
            }
        }

        return lowest;
    }

    private sealed class Head(IAsyncEnumerator<PlacedRecord> stream)
    {
        private int _next;

        public IAsyncEnumerator<PlacedRecord> Stream => stream;

        public bool HasEnded { get; private set; }

        /// <summary>It moved to another record since the last <see cref="Take"/>.</summary>
        public bool IsFresh { get; private set; }

        public int Part => stream.Current.Part;

        public SeriesName Name => stream.Current.Record.Name;

        public long LastNs => stream.Current.Record.Times.LastNs;

        private long NextNs => _next == 0 ? stream.Current.Record.Times.FirstNs : stream.Current.Record.Values[_next].TimeNs;

        /// <summary>Its record is a group that ends before what the others have, so it can stay compressed.</summary>
        public bool HasGroupBefore(List<Head> heads) =>
            stream.Current.Record.Group is not null && heads.TrueForAll(other => other == this || other.NextNs > LastNs);

        public bool HasLeft(int part, SeriesName name) => HasEnded || (IsFresh && CompareTo(part, name) != 0);

        public int CompareTo(int part, SeriesName name) => Part != part ? Part - part : SeriesName.Compare(Name, name);

        public async ValueTask AdvanceAsync() => (HasEnded, _next, IsFresh) = (!await stream.MoveNextAsync(), 0, true);

        /// <summary>Moves the values up to a time, and says whether none is left.</summary>
        public bool Take(long limitNs, List<PointValue> into)
        {
            var rest = CollectionsMarshal.AsSpan(stream.Current.Record.Values)[_next..];
            var count = LastNs <= limitNs ? rest.Length : 0;
            while (count < rest.Length && rest[count].TimeNs <= limitNs)
            {
                count++;
            }

            into.AddRange(rest[..count]);
            (_next, IsFresh) = (_next + count, false);
            return count == rest.Length;
        }
    }
}
