using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>A change of the catalog, or of points, as it is logged: what follows from a <see cref="StoreChange"/>, so that a replay decides nothing.</summary>
internal abstract record CatalogRecord
{
    /// <summary>The longest name of a database or a policy, in bytes. Checked before it is logged: the log could not be read again.</summary>
    public const int MaxName = 1 << 20;

    private const int MaxSeries = 1 << 28;

    private CatalogRecord()
    {
    }

    /// <summary>Persisted: numbers stay.</summary>
    private enum Kind : byte
    {
        KeepDatabase = 1,
        DropDatabase = 2,
        KeepPolicy = 3,
        DropPolicy = 4,
        DropSeries = 5,
        DeletePoints = 6,
        Expire = 7,
        Place = 8,
        Agree = 9,
        PreferPolicy = 10,
        KeepField = 11,
        ForgetFields = 12,
        Advance = 13,
        RenameConflicting = 14,
    }

    /// <summary>The database is there.</summary>
    public sealed record KeepDatabase(string Name) : CatalogRecord;

    /// <summary>It is not, nor anything in it.</summary>
    public sealed record DropDatabase(string Name) : CatalogRecord;

    /// <summary>The database has a policy of this number, with these settings.</summary>
    public sealed record KeepPolicy(string Database, uint Number, RetentionPolicy Settings, bool IsDefault) : CatalogRecord;

    /// <summary>It has not, nor any of its points.</summary>
    public sealed record DropPolicy(uint Number) : CatalogRecord;

    /// <summary>The series are gone with their points.</summary>
    public sealed record DropSeries(int[] Numbers) : CatalogRecord;

    /// <summary>The series have no points from one time to another, both included.</summary>
    public sealed record DeletePoints(int[] Numbers, long FromNs, long ToNs) : CatalogRecord;

    /// <summary>The policy has no points before this time.</summary>
    public sealed record Expire(uint Policy, long CutoffNs) : CatalogRecord;

    /// <summary>Points are in these shards from here on; null for none.</summary>
    public sealed record Place(ShardPlacement? Placement) : CatalogRecord;

    /// <summary>All nodes agree on this. What follows from it for the rest of the catalog has records of its own.</summary>
    public sealed record Agree(SchemaRecord Record) : CatalogRecord;

    /// <summary>The policy of this number is the database's default; 0: none is.</summary>
    public sealed record PreferPolicy(string Database, uint Number) : CatalogRecord;

    /// <summary>The field has this type, whether there are series or not. One that had another loses its values.</summary>
    public sealed record KeepField(uint Policy, string Measurement, string Field, FieldType Type) : CatalogRecord;

    /// <summary>Nobody agrees on fields of the measurement any more: without series it is gone.</summary>
    public sealed record ForgetFields(uint Policy, string Measurement) : CatalogRecord;

    /// <summary>The schema has reached this position.</summary>
    public sealed record Advance(SchemaPosition Position) : CatalogRecord;

    /// <summary>The field has lost a conflict of types, so it gets one of the <see cref="ConflictNames"/>.</summary>
    public sealed record RenameConflicting(KeepField Loser) : CatalogRecord;

    public bool DeletesPoints => this is DropDatabase or DropPolicy or DropSeries or DeletePoints;

    public void Write(ByteWriter writer)
    {
        switch (this)
        {
            case KeepDatabase(var name):
                writer.Byte((byte)Kind.KeepDatabase);
                writer.Text(name);
                break;
            case DropDatabase(var name):
                writer.Byte((byte)Kind.DropDatabase);
                writer.Text(name);
                break;
            case KeepPolicy policy:
                writer.Byte((byte)Kind.KeepPolicy);
                writer.Text(policy.Database);
                writer.UInt32(policy.Number);
                policy.Settings.Write(writer);
                writer.Bool(policy.IsDefault);
                break;
            case DropPolicy(var number):
                writer.Byte((byte)Kind.DropPolicy);
                writer.UInt32(number);
                break;
            case DropSeries(var numbers):
                writer.Byte((byte)Kind.DropSeries);
                WriteNumbers(writer, numbers);
                break;
            case DeletePoints(var numbers, var from, var to):
                writer.Byte((byte)Kind.DeletePoints);
                WriteNumbers(writer, numbers);
                writer.UInt64((ulong)from);
                writer.UInt64((ulong)to);
                break;
            case Expire(var policy, var cutoff):
                writer.Byte((byte)Kind.Expire);
                writer.UInt32(policy);
                writer.UInt64((ulong)cutoff);
                break;
            case Place(var placement):
                writer.Byte((byte)Kind.Place);
                PlacementCodec.Write(writer, placement);
                break;
            case Agree(var record):
                writer.Byte((byte)Kind.Agree);
                SchemaCodec.Write(writer, record);
                break;
            case PreferPolicy(var database, var number):
                writer.Byte((byte)Kind.PreferPolicy);
                writer.Text(database);
                writer.UInt32(number);
                break;
            case KeepField field:
                WriteField(writer, Kind.KeepField, field);
                break;
            case RenameConflicting(var loser):
                WriteField(writer, Kind.RenameConflicting, loser);
                break;
            case Advance(var position):
                writer.Byte((byte)Kind.Advance);
                position.Write(writer);
                break;
            case ForgetFields(var policy, var measurement):
                writer.Byte((byte)Kind.ForgetFields);
                writer.UInt32(policy);
                writer.Text(measurement);
                break;
        }
    }

    /// <summary>Null if it is none that this version knows.</summary>
    public static CatalogRecord? TryRead(ref ByteReader reader)
    {
        CatalogRecord? record = (Kind)reader.Byte() switch
        {
            Kind.KeepDatabase => new KeepDatabase(reader.Text(MaxName)),
            Kind.DropDatabase => new DropDatabase(reader.Text(MaxName)),
            Kind.KeepPolicy => new KeepPolicy(reader.Text(MaxName), reader.UInt32(), RetentionPolicy.Read(ref reader), reader.Bool()),
            Kind.DropPolicy => new DropPolicy(reader.UInt32()),
            Kind.DropSeries => new DropSeries(ReadNumbers(ref reader)),
            Kind.DeletePoints => new DeletePoints(ReadNumbers(ref reader), (long)reader.UInt64(), (long)reader.UInt64()),
            Kind.Expire => new Expire(reader.UInt32(), (long)reader.UInt64()),
            Kind.Place => new Place(PlacementCodec.Read(ref reader)),
            Kind.Agree => SchemaCodec.TryRead(reader.Raw(reader.Remaining)) is { } agreed ? new Agree(agreed) : null,
            Kind.PreferPolicy => new PreferPolicy(reader.Text(MaxName), reader.UInt32()),
            Kind.KeepField => ReadField(ref reader),
            Kind.RenameConflicting => new RenameConflicting(ReadField(ref reader)),
            Kind.Advance => new Advance(SchemaPosition.Read(ref reader)),
            Kind.ForgetFields => new ForgetFields(reader.UInt32(), reader.Text(MaxName)),
            _ => null,
        };
        return reader.Ended ? record : null;
    }

    private static void WriteField(ByteWriter writer, Kind kind, KeepField field)
    {
        writer.Byte((byte)kind);
        writer.UInt32(field.Policy);
        writer.Text(field.Measurement);
        writer.Text(field.Field);
        writer.Byte((byte)field.Type);
    }

    private static KeepField ReadField(ref ByteReader reader) =>
        new(reader.UInt32(), reader.Text(MaxName), reader.Text(MaxName), (FieldType)reader.Byte());

    private static void WriteNumbers(ByteWriter writer, int[] numbers)
    {
        writer.Varint((ulong)numbers.Length);
        var last = 0;
        foreach (var number in numbers)
        {
            writer.Varint((ulong)(number - last));
            last = number;
        }
    }

    private static int[] ReadNumbers(ref ByteReader reader)
    {
        // A number takes a byte at least: a count beyond what is there is no count.
        var numbers = new int[reader.Count(Math.Min(MaxSeries, reader.Remaining))];
        var last = 0;
        for (var i = 0; i < numbers.Length; i++)
        {
            last = numbers[i] = last + reader.Count(int.MaxValue - last);
        }

        return numbers;
    }
}
