using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using Trefoil.Cli.Assert;
using Trefoil.Primitives;
using Trefoil.Wire.LineProtocol;
using LineReader = Trefoil.Wire.LineProtocol.LineReader;

namespace Trefoil.Cli.TimeSeries.Csv;

/// <summary>The first row that replaces a value of an earlier one, and the number of such rows.</summary>
internal sealed record Overwrite(long Line, long Earlier, long Rows);

/// <summary>Finds the rows that give a field another value at the same series and time, in bounded memory.</summary>
/// <remarks>Each point becomes a line of text: its series and time, its row, and hashes of its fields. Sorting these
/// on disk brings equal series and times together, in the order of the file.</remarks>
internal sealed class Overwrites(string directory) : IDisposable
{
    private const int KeyChars = 24;
    private const int LineChars = 10;

    /// <summary>A field is the hash of its name and that of its value, which are 12 bytes in Base64.</summary>
    private const int NameChars = 5, FieldChars = 16, FieldBytes = 12;

    private readonly SortedLines _sorted = new(directory);
    private readonly List<byte> _fields = [];

    /// <summary>Takes one point in line protocol. Points without a time all get that of their request.</summary>
    public void Add(ReadOnlySpan<byte> point, long line)
    {
        var reader = new LineReader(point);
        _ = reader.Next();
        _ = reader.ReadMeasurement(out var measurement);

        // A sum does not depend on the order of the columns.
        var series = Hash64.Of(measurement);
        while (reader.NextTag(out var tag, out var text))
        {
            series += Hash64.Of(MemoryMarshal.AsBytes([Hash64.Of(tag), Hash64.Of(text)]));
        }

        _fields.Clear();
        Span<byte> field = stackalloc byte[FieldBytes];
        while (reader.NextField())
        {
            var value = reader.Kind == ValueKind.Text ? Hash64.Of(reader.Text) : reader.Bits;
            BinaryPrimitives.WriteUInt32LittleEndian(field, (uint)Hash64.Of(reader.Name));
            BinaryPrimitives.WriteUInt64LittleEndian(field[sizeof(uint)..], value);
            _fields.AddRange(field);
        }

        _ = reader.TryReadTime(TimePrecision.Nanoseconds, now: long.MinValue, out var time);
        _sorted.Add(string.Concat(
            Convert.ToBase64String(MemoryMarshal.AsBytes([series, (ulong)time])),
            line.ToString("x10", CultureInfo.InvariantCulture),
            Convert.ToBase64String(CollectionsMarshal.AsSpan(_fields))));
    }

    /// <summary>Null if no value would be lost. Call it once, after the last point.</summary>
    public Overwrite? Find(CancellationToken cancellation)
    {
        var (first, rows, previous) = ((Overwrite?)null, 0L, "");
        var values = new Dictionary<string, (string Value, long Line)>();
        foreach (var record in _sorted.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            if (!previous.AsSpan().StartsWith(record.AsSpan(0, KeyChars), StringComparison.Ordinal))
            {
                values.Clear();
            }

            previous = record;
            if (Merge(record, values) is { } found)
            {
                rows++;
                first = first?.Line < found.Line ? first : found;
            }
        }

        return first is null ? null : first with { Rows = rows };
    }

    public void Dispose() => _sorted.Dispose();

    /// <summary>Puts a row's fields over those of the earlier rows with its series and time.</summary>
    private static Overwrite? Merge(string record, Dictionary<string, (string Value, long Line)> values)
    {
        var line = long.Parse(record.AsSpan(KeyChars, LineChars), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        Overwrite? found = null;
        for (var at = KeyChars + LineChars; at < record.Length; at += FieldChars)
        {
            var (name, value) = (record.Substring(at, NameChars), record.Substring(at, FieldChars));
            if (values.TryGetValue(name, out var earlier) && earlier.Value != value)
            {
                found ??= new(line, earlier.Line, Rows: 1);
            }

            values[name] = (value, line);
        }

        return found;
    }
}
