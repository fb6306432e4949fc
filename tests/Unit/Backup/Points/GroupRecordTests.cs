using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.Backup.Points;

/// <summary>Series records of format 2, which hold a compressed group.</summary>
public sealed class GroupRecordTests
{
    private const string Stored =
        "02026462076175746F67656E00000000000000000901006D0100740100610C01010066020100690501007310020014"
        + "0000100201020A1400000001002000000E0000000010010200010000011004020322302203223122000001AAAA01";

    [Fact]
    public void A_record_keeps_its_bytes_and_no_damage_makes_its_reader_throw()
    {
        using var world = Open();
        world.Merge(7 << 16, [.. Enumerable.Range(0, 16).Select(i => $"m,t=a s=\"{i % 2}\",f={i}.5,i={-i}i {10 * i}")]);
        var (bytes, read) = (Assert.Single(Export(world)), new SeriesRecord());

        Assert.Equal(Stored, Convert.ToHexString(bytes));
        for (var at = 0; at < bytes.Length; at++)
        {
            Assert.False(read.TryRead(bytes.AsSpan(0, at)));
            foreach (var other in Enumerable.Range(0, 256))
            {
                byte[] damaged = [.. bytes[..at], (byte)other, .. bytes[(at + 1)..]];
                Assert.True(!read.TryRead(damaged) || read.Sum().Count == read.Values.Count);
            }
        }
    }

    [Fact]
    public void Groups_have_the_values_of_the_store_and_do_not_depend_on_flushes()
    {
        var formats = new List<byte>();
        for (var seed = 0ul; seed < 12; seed++)
        {
            var random = new Prng(seed);
            using SeriesWorld flushed = Open(), unflushed = Open();
            string[] others = ["", ",a=1i", ",s=\"x\"", $",s=\"{new string('y', 700)}\",b=2i"];
            for (var version = 1ul; version < 5; version++)
            {
                var (times, other) = (Enumerable.Range(random.Below(15_000), random.Below(4000) + 1), others[random.Below(4)]);
                string[] points = [.. times.Select(time => $"m v={random.Below(99)}{other} {time}")];
                Assert.All([flushed, unflushed], world => world.Merge(version << 16, points));
                flushed.Seal();
            }

            var records = Export(flushed);
            Assert.Equal(records.Select(Convert.ToHexString), Export(unflushed).Select(Convert.ToHexString));
            var exported = new DigestSum();
            records.ForEach(record => exported.Add(SumOf(record)));
            var windows = flushed.Store.SumWindows(0, ulong.MaxValue, CancellationToken.None);
            Assert.Equal(DigestSum.Of(windows.Values), exported);
            formats.AddRange(records.Select(record => record[0]));
        }

        Assert.InRange(formats.Count(format => format == 2), formats.Count / 2, formats.Count - 1);
    }

    [Theory]
    [InlineData(9, 2100)]
    [InlineData(1000, 40)]
    [InlineData(2048, 20)]
    [InlineData(3000, 20)]
    public void Points_with_many_fields_are_exported_whole(int fields, int points)
    {
        using var world = Open();
        world.Options = world.Options with { MaxFieldsPerMeasurement = fields };
        world.Restart();
        var values = string.Join(',', Enumerable.Range(0, fields).Select(field => $"f{field}=1"));
        world.Merge(1, [.. Enumerable.Range(0, points).Select(time => $"m {values} {time}")]);

        Assert.Equal(fields * points, Export(world).SelectMany(ValuesOf).Distinct().Count());
    }

    private static SeriesWorld Open() => SeriesWorld.Open(new(new ShardingStrategy.BySeries(), 1));

    private static DigestSum SumOf(byte[] bytes)
    {
        var record = new SeriesRecord();
        Assert.True(record.TryRead(bytes));
        return record.Sum();
    }

    private static List<byte[]> Export(SeriesWorld world)
    {
        var request = new ExportRequest(null, 0, long.MinValue, long.MaxValue, null);
        var records = new List<byte[]>();
        do
        {
            var page = ShardExport.Read(world.Store, request, CancellationToken.None);
            records.AddRange(page.Records.Select(each => each.Record));
            request = request with { After = page.End };
        }
        while (request.After is not null);
        return records;
    }

    private static IEnumerable<string> ValuesOf(byte[] bytes)
    {
        var record = new SeriesRecord();
        Assert.True(record.TryRead(bytes));
        return record.Values.Select(value =>
            $"{value.TimeNs} {value.Field.Name} {value.Bits} {Hash64.Of(value.Text)} {value.Version}");
    }
}
