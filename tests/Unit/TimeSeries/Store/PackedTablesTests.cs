using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>The tables of the catalog against the collections that they stand for.</summary>
public sealed class PackedTablesTests
{
    private readonly Prng _random = new(5);

    [Fact]
    public void A_hash_table_finds_what_was_added_and_not_removed()
    {
        var (table, present) = (new OrdinalTable(partBits: 1), new HashSet<int>());
        for (var step = 0; step < 5000; step++)
        {
            var ordinal = _random.Below(400);
            Action<ulong, int> change = present.Remove(ordinal) || !present.Add(ordinal) ? table.Remove : table.Add;
            change((ulong)ordinal / 4, ordinal);

            var hash = _random.Below(100);
            List<int> found = [];
            foreach (var match in table.Find((ulong)hash))
            {
                found.Add(match);
            }

            Assert.Equal(Enumerable.Range(4 * hash, 4).Where(present.Contains), found.Order());
        }
    }

    [Fact]
    public void Posting_lists_that_grow_in_turns_keep_their_numbers()
    {
        var (lists, heads) = (new PostingLists(), new Postings[3]);
        List<int>[] expected = [[], [], []];
        for (var number = 0; number < 20_000; number++)
        {
            var list = _random.Below(1 + _random.Below(3));
            lists.Add(ref heads[list], number);
            expected[list].Add(number);
        }

        Assert.Equal(expected, Enumerable.Range(0, 3).Select(list => lists.Read(ref heads[list]).ToArray().ToList()));
    }

    [Fact]
    public void A_packed_map_is_a_sorted_dictionary()
    {
        var (map, expected) = (new PackedMap(valueBytes: 4), new SortedDictionary<string, int>(StringComparer.Ordinal));
        for (var step = 0; step < 3000; step++)
        {
            var number = _random.Below(600);
            var text = $"{number}".PadRight(number % 97 == 0 ? 40_000 : number, 'x');
            var key = Encoding.ASCII.GetBytes(text);
            Assert.Equal(expected.ContainsKey(text), map.TryFind(key, out _));
            if (expected.Remove(text))
            {
                map.Remove(key);
            }
            else
            {
                map.Add(key, BitConverter.GetBytes(expected[text] = step));
            }
        }

        Assert.All(["", "3", "59", "x"], prefix => Assert.Equal(
            expected.Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(entry => entry.Value),
            map.From(Encoding.ASCII.GetBytes(prefix)).Select(entry => BitConverter.ToInt32(entry.Value.Span))));
    }

    [Fact]
    public void Encoded_schema_keys_have_the_order_of_the_keys()
    {
        string[] names = ["", "\0", "a", "a\0", "ab", "~", "\u007f", "é", "😀", "\uffff"];
        string Name() => names[_random.Below(names.Length)];
        SchemaKey Key() => new(
            Name(), (SchemaKind)(5 + _random.Below(2)), Name(), Name(), Name(), new(_random.Below(3), 0, default));
        var (codec, keys) = (new SortedKeys(), Enumerable.Range(0, 2000).Select(_ => Key()).ToList());

        var encoded = keys.ConvertAll(key => codec.Of(key).ToArray());
        encoded.Sort((left, right) => left.SequenceCompareTo(right));

        Assert.Equal(keys.Order(), encoded.Select(bytes => codec.Read(bytes)));
    }

    [Fact]
    public void A_reader_and_the_writer_keep_their_series_through_a_compaction()
    {
        using var world = SeriesWorld.Open();
        world.Write([.. Enumerable.Range(0, 15).Select(n => $"gone,n={n} v=1 1"), "kept v=1 1"]);
        using var before = world.Store.Read();
        var (gone, kept) = (before.AllSeries().First(), before.AllSeries().Last());
        var pages = kept.Place.Pages;

        world.Change(new StoreChange.DropMeasurement(SeriesWorld.Database, "gone"));
        world.Seal();
        world.Write(["kept v=2 9"]);

        using var after = world.Store.Read();
        Assert.NotSame(pages, kept.Place.Pages);
        Assert.Equal([kept], after.AllSeries());
        Assert.Equal(new TimeBounds(1, 9), kept.Bounds);
        Assert.Equal("0", gone["n"]);
        using var column = before.Open(gone, gone.Measurement.Fields[0], long.MinValue, long.MaxValue);
        Assert.True(column.MoveNext());
    }
}
