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

    /// <summary>After so much text, the batch gets the size that all of the text is likely to need.</summary>
    private const int SampleBytes = 2 << 20;

    private readonly List<int> _starts = [];
    private readonly List<RefusedLine> _problems = [];

    /// <summary>What could be read.</summary>
    public PointBatch Batch { get; } = new();

    /// <summary>Points that were not taken so far.</summary>
    public int Dropped { get; private set; }

    /// <summary>The first of those.</summary>
    public IReadOnlyList<RefusedLine> Problems => _problems;

    /// <summary>The memory of its arrays.</summary>
    public long HeldBytes => Batch.HeldBytes + ((long)sizeof(int) * _starts.Capacity);

    /// <summary>The number of the first line, for a part of a longer text.</summary>
    public long FirstLine { get; set; } = 1;

    /// <summary>Reads all points; false if one write cannot have so many kinds of them.</summary>
    /// <param name="text">Line protocol.</param>
    /// <param name="unit">Of the times; null if the size of each tells its unit.</param>
    /// <param name="nowNs">The time of points without one.</param>
    public bool TryRead(ReadOnlySpan<byte> text, TimePrecision? unit, long nowNs)
    {
        Batch.Clear();
        _starts.Clear();
        _problems.Clear();
        Dropped = 0;
        var lines = new LineReader(text);
        var sampleEnd = SampleBytes;
        while (lines.Next())
        {
            if (!Batch.HasRoom)
            {
                return false;
            }

            if (lines.Start >= sampleEnd)
            {
                // The first lines name the series, so they may take more than the others.
                var expected = (long)Batch.Bytes.Length * text.Length / lines.Start;
                Batch.Reserve(Math.Min(expected + (expected / 64), text.Length + (text.Length / 16L)));
                sampleEnd = int.MaxValue;
            }

            var refusal = lines.Problem is null && !Batch.Begin(lines.Series) ? ReadSeries(ref lines) : null;
            refusal ??= ReadFields(ref lines);
            if (refusal is null && TryReadTime(ref lines, unit, nowNs, out var time))
            {
                Batch.End(time);
                _starts.Add(lines.Start);
                continue;
            }

            Dropped++;
            if (_problems.Count < MaxProblems)
            {
                var (shown, line) = (Shown(lines.Line), FirstLine + lines.LineOf(lines.Problem?.At ?? lines.Start) - 1);
                var what = refusal ?? lines.Problem!.Value.What;
                _problems.Add(new(line, shown, $"unable to parse '{shown}' on line {line}: {what}"));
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
            var rest = text[_starts[refusal.Point]..];
            var shown = Shown(rest.IndexOf((byte)'\n') is >= 0 and var end ? rest[..end] : rest);
            var error = string.Create(CultureInfo.InvariantCulture, $"{refusal.Error} (line {line})");
            _problems.Add(new(line, shown, error));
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
        var told = string.Join('\n', _problems.Select(problem => problem.Error)) + more;
        return written == 0 && Batch.Count == 0 ? told : $"partial write: {told} dropped={Dropped}";
    }

    private static bool TryReadTime(ref LineReader lines, TimePrecision? unit, long nowNs, out long time)
    {
        if (unit is { } known)
        {
            return lines.TryReadTime(known, nowNs, out time);
        }

        const long None = LineReader.TimeLimit + 1;
        var isRead = lines.TryReadTime(TimePrecision.Nanoseconds, None, out time);
        time = time == None ? nowNs : time * (long)UnitOf(time);
        return isRead;
    }

    /// <summary>InfluxDB 3's rule: the coarsest unit in which the time is within 158 years of 1970.</summary>
    private static TimePrecision UnitOf(long time) => Math.Abs(time) switch
    {
        < 5_000_000_000 => TimePrecision.Seconds,
        < 5_000_000_000_000 => TimePrecision.Milliseconds,
        < 5_000_000_000_000_000 => TimePrecision.Microseconds,
        _ => TimePrecision.Nanoseconds,
    };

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

        return Batch.LengthProblem;
    }
}

/// <summary>A line that was not stored: its number, its beginning, and the reason.</summary>
internal sealed record RefusedLine(long Number, string Text, string Error);
