using System.Text;
using System.Text.Unicode;
using Trefoil.Cli.Input;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries;

/// <summary>Cuts line protocol into parts of valid points, and follows the sections of an InfluxDB export.</summary>
/// <param name="stream">UTF-8.</param>
/// <param name="part">Empty, for the first points.</param>
/// <param name="keepsDatabase">The user named the database, so the file's DDL and databases do not count.</param>
/// <param name="report">Gets the lines that are not points.</param>
internal sealed class PointFile(Stream stream, PointPart part, bool keepsDatabase, InputReport report)
{
    /// <summary>Longest point in the file. A node takes 2 MiB, without escapes.</summary>
    public const int MaxPoint = 8 << 20;

    private const long YearNs = 365L * 86_400 * 1_000_000_000;

    private readonly List<FileStep> _ready = [];
    private PointPart _part = part;
    private byte[] _buffer = new byte[64 << 10];
    private int _length;
    private long _line = 1;
    private bool _isOver;
    private bool _isDdl;
    private bool _hasWarned;

    /// <summary>Whether most of the first lines are points, or the first is, or the text is an export.</summary>
    public static bool Recognizes(string head)
    {
        var lines = head.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var (text, valid) = (Encoding.UTF8.GetBytes(head), new List<bool>());
        PointText.Clean(text, isWhole: true);

        // A string may span lines, and the end of the head may cut it.
        for (var reader = new LineReader(text); valid.Count < 20 && reader.Next();)
        {
            valid.Add(Parse(ref reader, TimePrecision.Nanoseconds, out _) || IsUnclosed(reader.Problem));
        }

        return lines.Any(line => line is "# DDL" or "# DML") || valid is [true, ..] || 2 * valid.Count(point => point) > valid.Count;
    }

    /// <summary>Whether the text has the comments of an InfluxDB export.</summary>
    public static bool IsExport(string head) => head.Split(['\r', '\n'], StringSplitOptions.TrimEntries)
        .Any(line => line is ['#', .. var rest] && rest.Split(':')[0].Trim() is "DDL" or "DML" or "CONTEXT-DATABASE");

    public static void WarnOf1970(InputReport report, long line, long time, TimePrecision unit)
    {
        var likely = (time / (long)unit) switch { < 100_000_000_000 => "s", < 100_000_000_000_000 => "ms", _ => "u" };
        report.Warn(line, "1970", $"the timestamp {time / (long)unit} is in 1970; if its unit is {likely}, pass --precision {likely}");
    }

    public static bool IsIn1970(long time) => time is > 0 and < YearNs;

    /// <summary>A part is valid until the next step is asked for.</summary>
    public IEnumerable<FileStep> Steps()
    {
        while (!_isOver)
        {
            _length += stream.ReadAtLeast(_buffer.AsSpan(_length), _buffer.Length - _length, throwOnEndOfStream: false);
            _isOver = _length < _buffer.Length;
            PointText.Clean(_buffer.AsSpan(0, _length), _isOver);
            var taken = Take(_buffer.AsSpan(0, _isOver ? _length : _buffer.AsSpan().LastIndexOf((byte)'\n') + 1));
            _buffer.AsSpan(taken.._length).CopyTo(_buffer);
            _length -= taken;
            if (taken == 0 && !_isOver)
            {
                Array.Resize(ref _buffer, _length < MaxPoint ? 2 * _length
                    : throw InputReport.Stop(_line, $"the line is longer than {MaxPoint >> 20} MiB"));
            }

            foreach (var step in _ready)
            {
                yield return step;
            }

            _ready.Clear();
            if (_part.IsFull || (_isOver && _part.Count > 0))
            {
                yield return _part;
                _part.Clear();
            }
        }
    }

    private static bool IsUnclosed(LineProblem? problem) =>
        problem?.What.StartsWith("unbalanced quotes", StringComparison.Ordinal) == true;

    private static bool Parse(ref LineReader reader, TimePrecision unit, out long time)
    {
        _ = reader.ReadMeasurement(out _);
        while (reader.NextTag(out _, out _))
        {
        }

        return reader.TryReadTime(unit, 0, out time);
    }

    /// <summary>Takes whole lines, and returns their length. It leaves a point whose string may end in the next buffer.</summary>
    private int Take(ReadOnlySpan<byte> text)
    {
        var reader = new LineReader(text);
        var at = 0;
        while (reader.Next())
        {
            TakeComments(text[at..reader.Start]);
            var isPoint = Parse(ref reader, _part.Precision, out var time);
            at = reader.End;
            if (!_isOver && (IsUnclosed(reader.Problem) || at == text.Length)
                && text.Length - reader.Start < MaxPoint / 2)
            {
                return reader.Start;
            }

            var point = text[reader.Start..at].TrimEnd((byte)'\r');
            var more = point.Count((byte)'\n');
            if (isPoint)
            {
                TakePoint(point, time);
            }
            else
            {
                var extent = more == 0 ? ""
                    : $"; {(point.Contains((byte)'"') ? "its quotes reach" : "it continues")} to line {_line + more}";
                TakeOther(reader.Line, Utf8.IsValid(point) ? reader.Problem!.Value.What + extent : InputFile.NotUtf8);
            }

            _line += more;
        }

        TakeComments(text[at..]);
        return text.Length;
    }

    private void TakePoint(ReadOnlySpan<byte> point, long time)
    {
        _part.Add(point, _line);
        if (!_hasWarned && IsIn1970(time))
        {
            _hasWarned = true;
            WarnOf1970(report, _line, time, _part.Precision);
        }
    }

    private void TakeOther(ReadOnlySpan<byte> bytes, string problem)
    {
        var line = Encoding.UTF8.GetString(bytes);
        if (!_isDdl || !Utf8.IsValid(bytes))
        {
            report.Refuse(_line, $"unable to parse {InputReport.Quote(line)}: {problem}");
        }
        else if (keepsDatabase)
        {
            report.Warn(_line, "ddl", "the statements of the DDL section are skipped, because --db is given");
        }
        else
        {
            Switch(_part.Database, _part.Policy);
            _ready.Add(new FileStatement(_line, line.Trim()));
        }
    }

    /// <summary>What lies between two points: line ends, spaces and comments.</summary>
    private void TakeComments(ReadOnlySpan<byte> text)
    {
        for (int start; (start = text.IndexOf((byte)'#')) >= 0;)
        {
            _line += text[..start].Count((byte)'\n');
            text = text[start..];
            var length = text.IndexOf((byte)'\n') is >= 0 and var end ? end : text.Length;
            TakeComment(Encoding.UTF8.GetString(text[1..length]).Split(':', 2, StringSplitOptions.TrimEntries));
            text = text[length..];
        }

        _line += text.Count((byte)'\n');
    }

    private void TakeComment(string[] words)
    {
        switch (words)
        {
            case ["DDL" or "DML"]:
                _isDdl = words[0] == "DDL";
                break;
            case ["CONTEXT-DATABASE", { Length: > 0 } database]:
                if (keepsDatabase && database != _part.Database)
                {
                    report.Warn(_line, $"db {database}", $"the points of database '{database}' go to '{_part.Database}', because --db is given");
                }

                Switch(keepsDatabase ? _part.Database : database, "");
                break;
            case ["CONTEXT-RETENTION-POLICY", var policy]:
                Switch(_part.Database, policy);
                break;
        }
    }

    private void Switch(string database, string policy)
    {
        if (_part.Count > 0)
        {
            _ready.Add(_part);
        }

        _part = new PointPart(database, policy, _part.Precision);
    }
}
