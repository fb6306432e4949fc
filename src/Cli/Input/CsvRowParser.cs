using System.Text;
using CsvHelper;

namespace Trefoil.Cli.Input;

/// <summary>Splits text into rows and cells.</summary>
internal sealed class CsvRowParser : IDisposable
{
    /// <summary>CsvHelper splits only at ASCII characters, so any other delimiter trades places with this one.</summary>
    private const char UnitSeparator = '\u001f';

    /// <summary>A character takes up to three bytes of UTF-8.</summary>
    private const int MaxRowBytes = 3 * CsvFile.MaxRow;

    private readonly CsvReader _reader;
    private readonly char _delimiter;
    private readonly bool _isStrict;

    /// <param name="text">What is split.</param>
    /// <param name="delimiter">The character between cells.</param>
    /// <param name="isStrict">Whether quotes that do not match are an error.</param>
    public CsvRowParser(TextReader text, char delimiter, bool isStrict)
    {
        (_delimiter, _isStrict) = (delimiter, isStrict);
        _reader = CsvReader.Create(IsSwapped ? new SwappingReader(text, delimiter) : text, new CsvReaderOptions
        {
            Separator = IsSwapped ? UnitSeparator : delimiter,
            HasHeader = false,
            TrimWhitespace = true,
            WhitespaceCharacters = " ",
            TrackLineNumbers = true,
            MaxRecordSize = MaxRowBytes,
        });
    }

    /// <summary>The last row as it stands in the text.</summary>
    public string RawRow => Restored(_reader.Current.ToString());

    private bool IsSwapped => !char.IsAscii(_delimiter);

    public void Dispose() => _reader.Dispose();

    /// <summary>The next row, or null at the end.</summary>
    public CsvRow? Next()
    {
        try
        {
            if (!_reader.Read())
            {
                return null;
            }
        }
        catch (CsvFormatException tooLong)
        {
            throw InputReport.Stop(
                tooLong.LineNumber, $"the row is longer than {MaxRowBytes} bytes; a closing quote may be missing");
        }

        var cells = new string[_reader.FieldCount];
        for (var index = 0; index < cells.Length; index++)
        {
            if (_isStrict && HasUnmatchedQuotes(_reader.GetRawSpan(index)))
            {
                var cell = InputReport.Quote(Restored(Encoding.UTF8.GetString(_reader.GetRawSpan(index))));
                throw InputReport.Stop(
                    _reader.LineNumber, $"the quotes of {cell} do not match; a quote inside quotes is written twice");
            }

            cells[index] = Restored(_reader.GetString(index));
        }

        return new CsvRow(_reader.LineNumber, cells);
    }

    /// <summary>A quote inside an unquoted cell, as in 5" disk, is only a character.</summary>
    private static bool HasUnmatchedQuotes(ReadOnlySpan<byte> cell) => cell[Ascii.Trim(cell)] switch
    {
        [(byte)'"', .. var inner, (byte)'"'] => inner.Count((byte)'"') != 2 * inner.Count("\"\""u8),
        [(byte)'"', ..] => true,
        _ => false,
    };

    private static void Swap(ReadOnlySpan<char> from, Span<char> to, char delimiter)
    {
        for (var index = 0; index < from.Length; index++)
        {
            var letter = from[index];
            to[index] = letter == delimiter ? UnitSeparator : letter == UnitSeparator ? delimiter : letter;
        }
    }

    private string Restored(string text) =>
        IsSwapped ? string.Create(text.Length, text, (to, from) => Swap(from, to, _delimiter)) : text;

    private sealed class SwappingReader(TextReader inner, char delimiter) : TextReader
    {
        public override int Read(char[] buffer, int index, int count)
        {
            var read = buffer.AsSpan(index, inner.Read(buffer, index, count));
            Swap(read, read, delimiter);
            return read.Length;
        }
    }
}
