using System.Text;

namespace Trefoil.Cli.Input;

/// <summary>A row that is not empty, and the line on which it begins.</summary>
internal sealed record CsvRow(long Line, string[] Cells)
{
    /// <summary>A cell without surrounding white space; empty beyond the row's end.</summary>
    public string this[int index] => index >= 0 && index < Cells.Length ? Cells[index].Trim() : "";

    /// <summary>The number of cells up to the last one that is not empty.</summary>
    public int Width => Array.FindLastIndex(Cells, cell => !string.IsNullOrWhiteSpace(cell)) + 1;

    public bool Repeats(CsvRow header) =>
        this[0] == header[0] && Enumerable.Range(1, header.Cells.Length).All(index => this[index] == header[index]);
}

/// <summary>The rows of a CSV file, which can be read several times.</summary>
internal sealed class CsvFile
{
    /// <summary>Longest row, in characters.</summary>
    public const int MaxRow = 2 << 20;

    /// <summary>Rows at the beginning, among which the delimiter and the header are looked for.</summary>
    public const int SampleRows = 100;

    /// <summary>In order of preference: a file with semicolons often has as many decimal commas.</summary>
    private const string Delimiters = "\t;,|";

    /// <summary>Stands for invalid bytes. It is a noncharacter, because valid text may contain U+FFFD.</summary>
    private const char Invalid = '\uffff';

    private readonly InputFile _file;
    private readonly CancellationToken _cancellation;

    public CsvFile(InputFile file, char? delimiter, CancellationToken cancellation)
    {
        (_file, _cancellation) = (file, cancellation);
        Delimiter = delimiter ?? Announced(file.Head) ?? Delimiters.MaxBy(candidate => Regularity(SampleOf(candidate)));
        Sample = SampleOf(Delimiter);
    }

    public char Delimiter { get; }

    public List<CsvRow> Sample { get; }

    public static bool CanDelimit(char letter) => letter is not ('"' or '\r' or '\n' or '\0' or ' ');

    /// <summary>A column's name without case, spaces and punctuation, so that "Valid from" matches validFrom.</summary>
    public static string Key(string name) => string.Concat(name.Where(char.IsLetterOrDigit).Select(char.ToLowerInvariant));

    /// <summary>The index of the column that an option names, exactly or else by <see cref="Key"/>; -1 if there is none.</summary>
    public static int Find(string[] names, string name) => Array.IndexOf(names, name) is >= 0 and var exact ? exact
        : Array.FindIndex(names, other => Key(other) is { Length: > 0 } key && key == Key(name));

    /// <summary>In joined files with other columns, the later rows would be read by the first header.</summary>
    public static IOException SecondHeader(CsvRow row, CsvRow header) => InputReport.Stop(
        row.Line, $"this header differs from that on line {header.Line}: load the tables as separate files");

    public IEnumerable<CsvRow> Rows()
    {
        var utf8 = Encoding.GetEncoding("utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{Invalid}"));
        foreach (var row in Read(new StreamReader(_file.Rewind(), utf8, false, 64 << 10), Delimiter, isStrict: true))
        {
            _cancellation.ThrowIfCancellationRequested();
            yield return Array.Exists(row.Cells, cell => cell.Contains(Invalid, StringComparison.Ordinal))
                ? throw InputReport.Stop(row.Line, InputFile.NotUtf8)
                : row;
        }
    }

    /// <summary>Excel's first line <c>sep=;</c>.</summary>
    private static char? Announced(string head) =>
        head.AsSpan().TrimStart('"') is ['s' or 'S', 'e' or 'E', 'p' or 'P', '=', var letter, ..] && CanDelimit(letter) ? letter : null;

    /// <summary>The longest run of rows with the same number of cells, which is at least two.</summary>
    private static int Regularity(List<CsvRow> rows)
    {
        var (best, run, width) = (0, 0, 0);
        foreach (var row in rows)
        {
            (run, width) = (row.Cells.Length == width ? run + 1 : 1, row.Cells.Length);
            best = width > 1 ? Math.Max(best, run) : best;
        }

        return best;
    }

    private List<CsvRow> SampleOf(char delimiter) => [.. Read(new StringReader(_file.Head), delimiter, false).Take(SampleRows)];

    private static IEnumerable<CsvRow> Read(TextReader text, char delimiter, bool isStrict)
    {
        using var parser = new CsvRowParser(text, delimiter, isStrict);
        while (parser.Next() is { } row)
        {
            if (row.Width > 0 && !(row.Line == 1 && Announced(parser.RawRow) is not null))
            {
                row.Cells[0] = row.Cells[0].TrimStart('\ufeff'); // Of files that were joined.
                yield return row;
            }
        }
    }
}
