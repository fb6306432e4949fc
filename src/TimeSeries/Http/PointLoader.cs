using System.Globalization;
using System.Text;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Turns the text of a write into a batch, and remembers where each point was, so that what is refused can be named. Reused.</summary>
internal sealed class PointLoader
{
    /// <summary>Points that are told one by one; the rest are counted.</summary>
    public const int MaxProblems = 5;

    private const int ShownBytes = 100;
    private readonly List<int> _starts = [];
    private readonly List<string> _problems = [];

    /// <summary>What could be read.</summary>
    public PointBatch Batch { get; } = new();

    /// <summary>Points that were not taken so far.</summary>
    public int Dropped { get; private set; }

    /// <summary>The number of the first line, for a part of a longer text.</summary>
    public long FirstLine { get; set; } = 1;

    /// <summary>Reads all points; false if one write cannot have so many kinds of them.</summary>
    /// <param name="text">Line protocol.</param>
    /// <param name="unit">Of the times.</param>
    /// <param name="nowNs">The time of points without one.</param>
    public bool TryRead(ReadOnlySpan<byte> text, TimePrecision unit, long nowNs)
    {
        Batch.Clear();
        _starts.Clear();
        _problems.Clear();
        Dropped = 0;
        var lines = new LineReader(text);
        while (lines.Next())
        {
            if (!Batch.HasRoom)
            {
                return false;
            }

            var refusal = lines.Problem is null && !Batch.Begin(lines.Series) ? ReadSeries(ref lines) : null;
            refusal ??= ReadFields(ref lines);
            if (refusal is null && lines.TryReadTime(unit, nowNs, out var time))
            {
                Batch.End(time);
                _starts.Add(lines.Start);
                continue;
            }

            Dropped++;
            if (_problems.Count < MaxProblems)
            {
                _problems.Add($"unable to parse '{Shown(lines.Line)}' on line {FirstLine + lines.LineOf(lines.Problem?.At ?? lines.Start) - 1}: {refusal ?? lines.Problem!.Value.What}");
            }
        }

        return true;
    }

    /// <summary>Adds what the store did not take.</summary>
    /// <param name="text">What <see cref="TryRead"/> read.</param>
    /// <param name="stored">The store's answer.</param>
    public void Add(ReadOnlySpan<byte> text, WriteResult.Stored stored)
    {
        Dropped += stored.Refused;
        foreach (var refusal in stored.Refusals)
        {
            if (_problems.Count == MaxProblems)
            {
                return;
            }

            var line = FirstLine + text[.._starts[refusal.Point]].Count((byte)'\n');
            _problems.Add(string.Create(CultureInfo.InvariantCulture, $"{refusal.Error} (line {line})"));
        }
    }

    /// <summary>What was not taken and why, in InfluxDB's form; null if all was.</summary>
    /// <param name="written">Points that were.</param>
    public string? Problem(int written)
    {
        if (Dropped == 0)
        {
            return null;
        }

        var more = Dropped > _problems.Count ? $"\nand {Dropped - _problems.Count} more" : "";
        var told = string.Join('\n', _problems) + more;
        return written == 0 && Batch.Count == 0 ? told : $"partial write: {told} dropped={Dropped}";
    }

    private static string Shown(ReadOnlySpan<byte> line) =>
        line.Length <= ShownBytes ? Encoding.UTF8.GetString(line) : Encoding.UTF8.GetString(line[..ShownBytes]) + "...";

    private string? ReadSeries(ref LineReader lines)
    {
        if (!lines.ReadMeasurement(out var measurement))
        {
            return null;
        }

        Batch.Series.Begin(measurement);
        while (lines.NextTag(out var key, out var value))
        {
            Batch.Series.Tag(key, value);
        }

        return lines.Problem is not null ? null : Batch.Series.Complete() switch
        {
            SeriesKeyProblem.None => null,
            SeriesKeyProblem.DuplicateTag => "duplicate tags: each key may appear only once",
            SeriesKeyProblem.TooLong => $"measurement and tags are longer than {SeriesKey.MaxBytes} bytes",
            _ => "a name is empty",
        };
    }

    private string? ReadFields(ref LineReader lines)
    {
        for (var count = 1; lines.NextField(); count++)
        {
            if (count > PointBatch.MaxFields || lines.Name.Length > SeriesKey.MaxBytes)
            {
                return $"a point has at most {PointBatch.MaxFields} fields, with names of {SeriesKey.MaxBytes} bytes at most";
            }

            switch (lines.Kind)
            {
                case ValueKind.Float:
                    Batch.Float(lines.Name, BitConverter.UInt64BitsToDouble(lines.Bits));
                    break;
                case ValueKind.Integer:
                    Batch.Integer(lines.Name, (long)lines.Bits);
                    break;
                case ValueKind.Unsigned:
                    Batch.Unsigned(lines.Name, lines.Bits);
                    break;
                case ValueKind.Boolean:
                    Batch.Boolean(lines.Name, lines.Bits != 0);
                    break;
                default:
                    Batch.Text(lines.Name, lines.Text);
                    break;
            }
        }

        return null;
    }
}
