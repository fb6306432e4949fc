using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Turns the source's rows into points for the target. Numbers keep their digits.</summary>
internal sealed class RowWriter(MeasurementPath path, List<FieldKey> fields, IPointTarget target, CopyReport report)
{
    /// <summary>What InfluxDB's answers have in place of a byte that is not UTF-8.</summary>
    public const char Replacement = '\ufffd';

    public const string NotUtf8 = "its name is not UTF-8, so no query can name it. Convert the output of "
        + "`influx_inspect export` to UTF-8, and load it with `trefoil ts write`";

    public const string BadName = "a name or tag cannot have a control character or end in a backslash, and a "
        + "measurement cannot begin with #. Rename it at the source";

    private readonly byte[][] _names =
        [.. fields.Select(key => Encoding.UTF8.GetBytes(LineSpelling.Field(key.Name) + "="))];

    private readonly ArrayBufferWriter<byte> _point = new();

    /// <summary>Takes a chunk of one series, and returns its number of values.</summary>
    public async Task<long> WriteAsync(JsonElement series)
    {
        if (HasReplacedBytes(series))
        {
            report.Problem($"{path}: bytes that are not UTF-8 are stored as U+FFFD, as the source's queries show them. "
                + "To keep them, convert the output of `influx_inspect export`, and load it with `trefoil ts write`");
        }

        var key = KeyOf(series);
        var values = 0L;
        foreach (var row in series.Each("values"))
        {
            var count = Spell(key, row);
            values += count;
            if (key is not null && count > 0)
            {
                await target.AddAsync(_point.WrittenSpan);
            }
        }

        report.Advance(values, isSent: key is not null);
        return values;
    }

    /// <summary>Go writes this escape only for invalid bytes, and a real U+FFFD as it is.</summary>
    public static bool HasReplacedBytes(JsonElement element)
    {
        var json = JsonMarshal.GetRawUtf8Value(element);
        for (int at; (at = json.IndexOf((byte)'\\')) >= 0; json = json[(at + 2)..])
        {
            if (json[at..].StartsWith("\\ufffd"u8))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Without the empty ones, which only other series of the answer have.</summary>
    public static IEnumerable<(string Key, string Value)> TagsOf(JsonElement series) =>
        series.Member("tags") is { ValueKind: JsonValueKind.Object } all
            ? all.EnumerateObject().Select(tag => (tag.Name, Value: $"{tag.Value}")).Where(tag => tag.Value.Length > 0)
            : [];

    /// <summary>Null if line protocol cannot name the series.</summary>
    private byte[]? KeyOf(JsonElement series)
    {
        var key = new StringBuilder(LineSpelling.Measurement(path.Name));
        var canSpell = LineSpelling.CanSpell(path.Name) && !path.Name.StartsWith('#');
        foreach (var (name, value) in TagsOf(series))
        {
            canSpell &= LineSpelling.CanSpell(name) && LineSpelling.CanSpell(value);
            key.Append(',').Append(LineSpelling.Tag(name)).Append('=').Append(LineSpelling.Tag(value));
        }

        if (!canSpell)
        {
            target.Refuse($"series '{key}' is not copied: {BadName}");
        }

        return canSpell ? Encoding.UTF8.GetBytes(key.ToString()) : null;
    }

    private int Spell(ReadOnlySpan<byte> key, JsonElement row)
    {
        if (row.GetArrayLength() != fields.Count + 1)
        {
            throw new QueryRefusal("the source answered with other columns than it was asked for");
        }

        _point.ResetWrittenCount();
        _point.Write(key);
        var count = 0;
        for (var column = 0; column < fields.Count; column++)
        {
            if (row[column + 1] is { ValueKind: not JsonValueKind.Null } cell)
            {
                _point.Write(count++ == 0 ? " "u8 : ","u8);
                _point.Write(_names[column]);
                SpellValue(fields[column], cell);
            }
        }

        _point.Write(" "u8);
        _point.Write(JsonMarshal.GetRawUtf8Value(row[0]));
        return count;
    }

    private void SpellValue(FieldKey key, JsonElement cell)
    {
        switch (cell.ValueKind)
        {
            case JsonValueKind.Number when key.IsNumber:
            case JsonValueKind.True or JsonValueKind.False when key.Kind == ValueKind.Boolean:
                _point.Write(JsonMarshal.GetRawUtf8Value(cell));
                _point.Write(LineSpelling.NumberSuffix(key.Kind));
                break;
            case JsonValueKind.String when key.Kind == ValueKind.Text:
                Encoding.UTF8.GetBytes(LineSpelling.Text(cell.GetString()!), _point);
                break;
            default:
                throw new QueryRefusal($"the source gave a value of another type for {key.Selector}");
        }
    }
}
