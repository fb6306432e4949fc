using System.Text;
using Trefoil.Backup.Points;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Backup.Points;

/// <summary>The stored formats of points, their order, and the backlog.</summary>
public sealed class PointRecordTests
{
    private const string Stored =
        "010264620270720301006D030101660201690501730401020403C801140E0000030000000000000840050268690E";
    private const string StoredChange =
        "010500000000000000010264620270720000282300000000"
        + "160000000000000002000000000000000300000001006D04000000020100760300000000000000";

    private static readonly Policy Policy = new(1, new Database("db"), new RetentionPolicy("pr"), long.MinValue);

    [Fact]
    public void A_series_record_keeps_its_bytes_and_no_damage_makes_its_reader_throw()
    {
        var (f, i, s) =
            (new Field(0, "f", FieldType.Float), new Field(1, "i", FieldType.Integer), new Field(2, "s", FieldType.Text));
        var record = new SeriesRecord
        {
            Name = new("db", "pr", Key("m")),
            Values =
            [
                new(100, f, BitConverter.DoubleToUInt64Bits(3), null, 7), new(100, i, unchecked((ulong)-3), null, 7),
                new(100, s, 0, "hi"u8.ToArray(), 7), new(110, i, 4, null, 5),
            ],
        };
        var writer = new ByteWriter();
        record.Write(writer);
        var (bytes, read) = (writer.ToArray(), new SeriesRecord());

        Assert.Equal(Stored, Convert.ToHexString(bytes));
        Assert.True(read.TryRead(bytes));
        Assert.Equal(record.Values.Select(Show), read.Values.Select(Show));
        for (var at = 0; at < bytes.Length; at++)
        {
            Assert.False(read.TryRead(bytes.AsSpan(0, at)));
            foreach (var other in Enumerable.Range(0, 256))
            {
                byte[] damaged = [.. bytes[..at], (byte)other, .. bytes[(at + 1)..]];
                Assert.True(!read.TryRead(damaged) || SeriesName.Compare(read.Name, read.Name) == 0);
            }
        }
    }

    [Fact]
    public void A_change_keeps_its_bytes_and_has_the_owners_time_if_its_version_is_ahead()
    {
        var bytes = ChangeRecord.Of(5, Policy, Batch(("m", 2, 3)), new HybridTime(9000, 0, NodeId.None));

        Assert.Equal(StoredChange, Convert.ToHexString(bytes));
        Assert.Equal((5, 9000ul << 16), (ChangeRecord.TryRead(bytes)!.AtMs, ChangeRecord.TryRead(bytes)!.Points!.Version));
        Assert.All(
            Enumerable.Range(0, bytes.Length), length => Assert.Null(ChangeRecord.TryRead(bytes.AsMemory(0, length))));
    }

    [Fact]
    public void Keys_are_ordered_as_a_store_orders_series()
    {
        string[] texts = ["a", "ab", "b", "é", "\uD7FF", "😀", "\uE000", "\uFF5E"];
        foreach (var (left, right) in texts.SelectMany(left => texts.Select(right => (left, right))))
        {
            Assert.Equal(
                Math.Sign(Series.CompareTags([new("t", left), new("u", "z")], [new("t", right)])),
                Math.Sign(SeriesName.CompareKeys(Key("m", "t", left, "u", "z"), Key("m", "t", right))));
        }
    }

    [Fact]
    public async Task Archived_writes_are_sorted_through_files_and_the_last_writer_wins()
    {
        var scratch = Directory.CreateTempSubdirectory("trefoil-sort-");
        var layout = new PointLayout(new ShardPlacement(new ShardingStrategy.Composite(7), 3), [20]);
        var (sorter, random) = (new ChangeSorter(layout, scratch.FullName, maxBytes: 4000), new Random(1));
        var expected = new Dictionary<(string, long), (ulong Version, long Value)>();
        for (var batch = 0; batch < 300; batch++)
        {
            var version = (ulong)random.Next(40);
            var points = Enumerable.Range(0, 10)
                .Select(_ => (Name: $"m{random.Next(5)}", Time: (long)random.Next(40), Value: (long)random.Next(99))).ToArray();
            await sorter.AddAsync(new("db", "pr", version, Batch(points).Memory), TestContext.Current.CancellationToken);
            foreach (var last in points.GroupBy(point => (point.Name, point.Time)))
            {
                expected[last.Key] = new[] { expected.GetValueOrDefault(last.Key), (version, last.Last().Value) }.Max();
            }
        }

        var (found, parts) = (new Dictionary<(string, long), (ulong Version, long Value)>(), new List<int>());
        Assert.InRange(scratch.GetFiles().Length, 2, 64);
        await foreach (var (part, record) in PointMerge.Of(sorter.Streams()))
        {
            parts.Add(part);
            var name = Encoding.UTF8.GetString(SeriesKey.MeasurementOf(record.Name.Key));
            record.Values.ForEach(value => found.Add((name, value.TimeNs), (value.Version, (long)value.Bits)));
        }

        Assert.Equal(expected, found);
        Assert.Equal(parts.Order(), parts);
        scratch.Delete(); // fails unless all runs are gone
    }

    [Fact]
    public void The_backlog_is_off_until_started_says_what_it_lost_and_ends_when_it_overflows_unread()
    {
        var clock = new FakeClock(DateTimeOffset.FromUnixTimeMilliseconds(1000));
        var (backlog, lsn) = (new ChangeBacklog(clock, maxBytes: 1000), 0ul);
        Commit(3);
        Assert.Null(backlog.Read(0));

        backlog.Start(lsn);
        clock.Advance(TimeSpan.FromSeconds(1));
        Commit(2);
        Assert.Equal((5ul, 0, 2), Read(3));
        Assert.Equal((5ul, 1000, 2), Read(2));
        Assert.Equal((5ul, 0, 0), Read(null));

        Commit(100);
        Assert.Equal((105ul, 2000, 9), Read(5));
        Assert.Equal((105ul, 0, 1), Read(104));

        clock.Advance(TimeSpan.FromHours(1));
        Commit(1);
        Assert.False(backlog.IsOn);

        (ulong, long, int) Read(ulong? after) =>
            backlog.Read(after) is { } page ? (page.Lsn, page.LostUntilMs, page.Records.Count) : default;

        void Commit(int count)
        {
            for (var i = 0; i < count; i++)
            {
                backlog.Stage(++lsn, [new SchemaRecord.KeepDatabase("db", default)]);
                backlog.Commit(lsn);
            }
        }
    }

    [Fact]
    public void A_silent_owner_holds_the_archive_back_for_a_minute_when_another_has_lost_changes()
    {
        NodeId[] nodes = [.. Enumerable.Range(1, 3).Select(i => NodeId.Read([.. Enumerable.Repeat((byte)i, NodeId.Size)]))];
        var (map, cursor) = (new OwnerMap(1, null, [new(nodes, 2)]), new PointCursor());
        Array.ForEach(nodes, node => cursor.Add(node, new(0, 0, 999, false, [])));
        Assert.True(cursor.TryStart(map));

        cursor.Add(nodes[0], new(9, 5000, 6000, false, []));
        cursor.Add(nodes[1], new(9, 0, 6000, false, []));
        Assert.Null(cursor.Advance(map, nodes[..2]));
        Assert.Equal(1000, cursor.ThroughMs);

        cursor.Add(nodes[0], new(9, 0, 70_000, false, []));
        cursor.Add(nodes[1], new(9, 0, 71_000, false, []));
        var gap = cursor.Advance(map, nodes[..2]);
        Assert.Equal((1000, 5000, 70_000), (gap?.FromMs, gap?.ToMs, cursor.ThroughMs));
    }

    private static string Show(PointValue value) =>
        $"{value.TimeNs} {value.Field.Name} {value.Field.Type} {value.Bits} {Convert.ToHexString(value.Text ?? [])} {value.Version}";

    private static byte[] Key(params string[] parts) =>
        [.. parts.Select(Encoding.UTF8.GetBytes).SelectMany(part => (byte[])[(byte)part.Length, 0, .. part])];

    private static PointBatch Batch(params (string Name, long Time, long Value)[] points)
    {
        var batch = new PointBatch();
        foreach (var (name, time, value) in points)
        {
            batch.BeginOf(Key(name));
            batch.Integer("v"u8, value);
            batch.End(time);
        }

        return batch;
    }
}
