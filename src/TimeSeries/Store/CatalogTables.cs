using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>The catalog in the ordered store: one value for databases and policies, one per measurement for its fields, one per series for its key.</summary>
/// <remarks>
/// A: format, in format 2 the <see cref="PlacementCodec">placement</see> and the highest version u64, next policy u32, next series u32, databases, each with its name, policies and default. F, policy u32, name of the measurement: fields, each a type and
/// a name. S, series u32: policy u32, the shard as u16 if the placement splits series, <see cref="SeriesKey"/>. Numbers in keys are big-endian. Blocks of points are beside them under B, see <see cref="Blocks.BlockKeys"/>.
/// A store with cold series (<see cref="ColdKeys"/>) has format 3: A is that byte, the number of policies, each one's
/// number and count of series, and then the value of format 1 or 2. S has only the series in memory, and C, with the
/// key of F, a <see cref="ColdSummary"/>.
/// A store that has begun to use partitions has format 4: A is that byte, and then the value of an earlier format.
/// One whose blocks of times may hold versions has format 5, in the same way.
/// </remarks>
internal static class CatalogTables
{
    /// <summary>The newest format of everything in the ordered store. A higher one is refused.</summary>
    public const byte Format = WithInlineVersions;

    private const byte Sharded = 2;
    private const byte WithCold = 3;
    private const byte Partitioned = 4;
    private const byte WithInlineVersions = 5;
    private const byte Cold = (byte)'C';
    private const byte All = (byte)'A';
    private const byte Fields = (byte)'F';
    private const byte Series = (byte)'S';

    /// <summary>Puts what has changed since the last call into a batch.</summary>
    /// <param name="catalog">As it is now.</param>
    /// <param name="batch">Gets everything.</param>
    /// <param name="ahead">Gets new fields of measurements that the store knows, whose groups may be written before the rest is.</param>
    /// <param name="before">The LSN that the store is at.</param>
    /// <param name="cooled">The series that the batch puts into the cold index.</param>
    /// <param name="isPartitioned">Whether some blocks may be in partitions once the batch is written.</param>
    public static void Save(
        Catalog catalog, OrderedBatch batch, OrderedBatch ahead, ulong before, IEnumerable<Series> cooled, bool isPartitioned)
    {
        var (key, value) = (new ByteWriter(), new ByteWriter());
        value.Raw(catalog.HasInlineVersions ? [WithInlineVersions] : []);
        value.Raw(isPartitioned ? [Partitioned] : []);
        WriteCounts(value, [.. catalog.Databases.SelectMany(database => database.Policies)]);
        WriteDatabases(value, catalog);
        batch.Put([All], value.Written);
        foreach (var measurement in catalog.Removed)
        {
            batch.Delete(KeyOf(key, Fields, measurement));
            batch.Delete(KeyOf(key, Cold, measurement));
        }

        foreach (var measurement in catalog.Databases.SelectMany(database => database.Policies).SelectMany(policy => policy.Measurements))
        {
            SaveSummary(measurement, batch);
            if (measurement.IsChanged)
            {
                value.Clear();
                WriteFields(value, measurement);
                batch.Put(KeyOf(key, Fields, measurement), value.Written);
                var isKnownToStore = catalog.Series.IndexOf(measurement).All.Any(series => series.IsStoredAt(before));
                if (isKnownToStore)
                {
                    ahead.Put(key.Written, value.Written);
                }

                measurement.IsChanged = false;
            }
        }

        foreach (var series in catalog.Created)
        {
            value.Clear();
            value.UInt32(series.Measurement.Policy.Number);
            if (catalog.SplitsSeries)
            {
                value.UInt16((ushort)series.Shard);
            }

            value.Raw(series.Key);
            batch.Put(SeriesKeyOf(key, series.Number), value.Written);
        }

        foreach (var series in catalog.Dropped.Concat(cooled))
        {
            batch.Delete(SeriesKeyOf(key, series.Number));
        }

        AgreedTable.Save(catalog.Registers, batch);
        catalog.Saved();
    }

    /// <summary>Fills an empty catalog; returns the format that the store is in, and leaves the rest to whoever knows it.</summary>
    public static byte Load(Catalog catalog, IOrderedReader stored)
    {
        var value = new ByteWriter();
        if (!stored.TryGet([All], value))
        {
            return Format;
        }

        var reader = new ByteReader(value.Written);
        var format = reader.Byte();
        if (format is 0 or > Format)
        {
            return format;
        }

        // A mark is put before whatever is stored, so they come in any order.
        for (; format is Partitioned or WithInlineVersions; format = reader.Byte())
        {
            catalog.HasInlineVersions |= format == WithInlineVersions;
        }

        var counts = format == WithCold ? ReadCounts(ref reader) : [];
        if ((format == WithCold ? reader.Byte() : format) == Sharded)
        {
            // First the placement: the shards of series follow from it.
            catalog.Apply(new CatalogRecord.Place(PlacementCodec.Read(ref reader)), 0, null);
            catalog.Load(reader.UInt64());
        }

        var (nextPolicy, nextSeries) = (reader.UInt32(), (int)reader.UInt32());
        ReadDatabases(ref reader, catalog);
        using (var cursor = stored.Scan([Fields], [Fields + 1]))
        {
            while (cursor.MoveNext())
            {
                var policy = catalog.Find(BinaryPrimitives.ReadUInt32BigEndian(cursor.Key[1..])) ?? throw Damaged("fields");
                ReadFields(cursor.Value, policy.Take(cursor.Key[5..]));
            }
        }

        LoadSummaries(catalog, stored);
        using (var cursor = stored.Scan([Series], [Series + 1]))
        {
            while (cursor.MoveNext())
            {
                var policy = catalog.Find(BinaryPrimitives.ReadUInt32LittleEndian(cursor.Value)) ?? throw Damaged("series");
                var rest = cursor.Value[sizeof(uint)..];
                int? shard = catalog.SplitsSeries ? BinaryPrimitives.ReadUInt16LittleEndian(rest) : null;
                catalog.Load(policy, BinaryPrimitives.ReadInt32BigEndian(cursor.Key[1..]), shard is null ? rest : rest[sizeof(ushort)..], shard);
            }
        }

        counts.ForEach(each => (catalog.Find(each.Policy) ?? throw Damaged("databases")).SeriesCount = each.Series);
        catalog.Continue(nextPolicy, nextSeries);
        AgreedTable.Load(catalog.Registers, stored);
        catalog.MarkAgreed();
        return Format;
    }

    /// <summary>Gives the stored catalog the format that older releases refuse. They would find no moved block.</summary>
    public static void MarkPartitioned(IOrderedReader stored, OrderedBatch batch) => Mark(stored, batch, Partitioned);

    /// <summary>The same before the first inline versions, which older releases would take for version 0.</summary>
    public static void MarkInlineVersions(IOrderedReader stored, OrderedBatch batch) =>
        Mark(stored, batch, WithInlineVersions);

    private static void Mark(IOrderedReader stored, OrderedBatch batch, byte format)
    {
        var value = new ByteWriter();
        value.Byte(format);
        if (!stored.TryGet([All], value))
        {
            WriteDatabases(value, new Catalog(stored, isPartitioned: () => false));
        }

        batch.Put([All], value.Written);
    }

    /// <summary>The number of a stored series' policy; 0, which no policy has, if there is no such series.</summary>
    public static uint PolicyOf(IOrderedReader stored, int series)
    {
        var (key, value) = (new ByteWriter(), new ByteWriter());
        if (stored.TryGet(SeriesKeyOf(key, series), value))
        {
            return new ByteReader(value.Written).UInt32();
        }

        return stored.TryGet(Numbered(key, ColdKeys.Rows, (uint)series), value) ? new ColdRow(value.Written).Policy : 0;
    }

    private static void WriteCounts(ByteWriter writer, List<Policy> policies)
    {
        if (policies.SelectMany(policy => policy.Measurements).All(measurement => measurement.Cold.Count == 0))
        {
            return;
        }

        writer.Byte(WithCold);
        writer.Varint((ulong)policies.Count);
        foreach (var policy in policies)
        {
            writer.UInt32(policy.Number);
            writer.Varint((ulong)policy.SeriesCount);
        }
    }

    private static List<(uint Policy, int Series)> ReadCounts(ref ByteReader reader)
    {
        List<(uint, int)> counts = [];
        for (var policies = reader.Count(reader.Remaining); policies > 0; policies--)
        {
            counts.Add((reader.UInt32(), reader.Count(int.MaxValue)));
        }

        return counts;
    }

    private static void SaveSummary(Measurement measurement, OrderedBatch batch)
    {
        if (!measurement.IsColdChanged)
        {
            return;
        }

        measurement.IsColdChanged = false;
        var key = KeyOf(new ByteWriter(), Cold, measurement);
        if (measurement.Cold.Count == 0)
        {
            batch.Delete(key);
            return;
        }

        var value = new ByteWriter();
        measurement.Cold.Write(value);
        batch.Put(key, value.Written);
    }

    private static void LoadSummaries(Catalog catalog, IOrderedReader stored)
    {
        using var cursor = stored.Scan([Cold], [Cold + 1]);
        while (cursor.MoveNext())
        {
            var policy = catalog.Find(BinaryPrimitives.ReadUInt32BigEndian(cursor.Key[1..])) ?? throw Damaged("cold series");
            var measurement = policy.Take(cursor.Key[5..]);
            measurement.Cold = ColdSummary.Read(cursor.Value);
            measurement.IsColdChanged = false;
            policy.MayHaveCold = true;
        }
    }

    private static void WriteDatabases(ByteWriter writer, Catalog catalog)
    {
        writer.Byte((byte)(catalog.Agreed is null ? 1 : Sharded));
        if (catalog.Agreed is not null)
        {
            PlacementCodec.Write(writer, catalog.Placement);
            writer.UInt64(catalog.HighestVersion);
        }

        writer.UInt32(catalog.NextPolicy);
        writer.UInt32((uint)catalog.NextSeries);
        writer.Varint((ulong)catalog.Databases.Count);
        foreach (var database in catalog.Databases)
        {
            writer.Text(database.Name);
            writer.Varint((ulong)database.Policies.Count);
            foreach (var policy in database.Policies)
            {
                writer.UInt32(policy.Number);
                policy.Settings.Write(writer);
                writer.UInt64((ulong)policy.CutoffNs);
                writer.Bool(policy == database.Default);
            }
        }
    }

    private static void ReadDatabases(ref ByteReader reader, Catalog catalog)
    {
        for (var databases = reader.Count(int.MaxValue); databases > 0 && !reader.Failed; databases--)
        {
            var name = reader.Text(CatalogRecord.MaxName);
            catalog.Apply(new CatalogRecord.KeepDatabase(name), 0, null);
            for (var policies = reader.Count(int.MaxValue); policies > 0 && !reader.Failed; policies--)
            {
                var number = reader.UInt32();
                var settings = RetentionPolicy.Read(ref reader);
                var cutoff = (long)reader.UInt64();
                catalog.Apply(new CatalogRecord.KeepPolicy(name, number, settings, reader.Bool()), 0, null);
                catalog.Apply(new CatalogRecord.Expire(number, cutoff), 0, null);
            }
        }

        if (!reader.Ended)
        {
            throw Damaged("databases");
        }
    }

    private static void WriteFields(ByteWriter writer, Measurement measurement)
    {
        writer.Varint((ulong)measurement.ByNumber.Length);
        foreach (var field in measurement.ByNumber)
        {
            writer.Byte((byte)field.Type);
            writer.Bytes(field.Utf8);
        }
    }

    private static void ReadFields(ReadOnlySpan<byte> value, Measurement measurement)
    {
        var reader = new ByteReader(value);
        for (var count = reader.Count(ushort.MaxValue); count > 0 && !reader.Failed; count--)
        {
            var type = (FieldType)reader.Byte();
            measurement.Add(reader.Text(CatalogRecord.MaxName), type);
        }

        measurement.IsChanged = false;
        if (!reader.Ended)
        {
            throw Damaged("fields");
        }
    }

    private static ReadOnlySpan<byte> KeyOf(ByteWriter key, byte table, Measurement measurement)
    {
        Numbered(key, table, measurement.Policy.Number);
        key.Raw(measurement.Utf8);
        return key.Written;
    }

    private static ReadOnlySpan<byte> SeriesKeyOf(ByteWriter key, int series) => Numbered(key, Series, (uint)series);

    private static ReadOnlySpan<byte> Numbered(ByteWriter key, byte table, uint number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, number);
        key.Clear();
        key.Byte(table);
        key.Raw(bytes);
        return key.Written;
    }

    public static OrderedStoreFailure Damaged(string what) =>
        new($"The catalog of time series ({what}) is corrupt: suspect the disk, and restore this node from a replica.", isCorruption: true);
}
