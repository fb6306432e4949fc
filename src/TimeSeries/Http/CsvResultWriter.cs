using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Trefoil.TimeSeries.Query;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Writes answers as InfluxDB's CSV: tables with a header each, and an empty line between them.</summary>
/// <remarks>InfluxDB leaves a failed statement out. Here it is a table with the one column <c>error</c>.</remarks>
/// <param name="to">The body of the answer.</param>
/// <param name="epoch">The unit of times; null is nanoseconds.</param>
/// <param name="isChunked">Each piece is sent at once.</param>
internal sealed class CsvResultWriter(PipeWriter to, TimePrecision? epoch, bool isChunked) : IResultWriter
{
    private static readonly SearchValues<char> Special = SearchValues.Create(",\"\r\n");

    private bool _hasTable;
    private int _statement = -1;
    private IReadOnlyList<string> _columns = [];

    public static void WriteError(IBufferWriter<byte> to, string error) => Write(to, $"error\n{Quoted(error)}\n");

    public async ValueTask WriteAsync(QueryResult result, CancellationToken cancellation)
    {
        foreach (var series in result.Series)
        {
            if (result.StatementId != _statement || !series.Columns.SequenceEqual(_columns))
            {
                (_statement, _columns) = (result.StatementId, series.Columns);
                BeginTable();
                Write(to, $"name,tags,{string.Join(',', _columns.Select(Quoted))}\n");
            }

            var tags = series.Tags.Where(tag => tag.Value.Length > 0).Select(
                tag => $"{Escaped(tag.Key)}={Escaped(tag.Value)}");
            var head = Encoding.UTF8.GetBytes($"{Quoted(series.Name)},{Quoted(string.Join(',', tags))}");
            for (var row = 0; row < series.Count; row++)
            {
                WriteRow(head, series[row]);
                if (to.UnflushedBytes >= IResultWriter.FlushBytes)
                {
                    await to.FlushAsync(cancellation);
                }
            }
        }

        if (result.Error is not null)
        {
            BeginTable();
            WriteError(to, result.Error);
        }

        if (isChunked)
        {
            await to.FlushAsync(cancellation);
        }
    }

    public async ValueTask CompleteAsync(CancellationToken cancellation) => await to.FlushAsync(cancellation);

    /// <summary>The shortest digits that give the number back, without an exponent.</summary>
    private static string Decimal(double value)
    {
        var text = Math.Abs(value).ToString("R", CultureInfo.InvariantCulture);
        if (text.Split('E') is [var mantissa, var power])
        {
            var digits = mantissa.Replace(".", "", StringComparison.Ordinal);
            var whole = 1 + int.Parse(power, CultureInfo.InvariantCulture);
            text = whole <= 0 ? "0." + new string('0', -whole) + digits
                : whole < digits.Length ? digits.Insert(whole, ".")
                : digits.PadRight(whole, '0');
        }

        return double.IsNegative(value) ? "-" + text : text;
    }

    private static void Write(IBufferWriter<byte> to, string text) => Encoding.UTF8.GetBytes(text, to);

    /// <summary>
    /// By the rules of Go's CSV writer, which also quotes leading space and PostgreSQL's end of data.
    /// </summary>
    private static string Quoted(string text) =>
        text.AsSpan().ContainsAny(Special) || text == @"\." || (text.Length > 0 && char.IsWhiteSpace(text[0]))
            ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : text;

    /// <summary>As in line protocol.</summary>
    private static string Escaped(string name) => name.Replace(",", @"\,", StringComparison.Ordinal)
        .Replace(" ", @"\ ", StringComparison.Ordinal).Replace("=", @"\=", StringComparison.Ordinal);

    private void BeginTable()
    {
        to.Write(_hasTable ? "\n"u8 : []);
        _hasTable = true;
    }

    private void WriteRow(ReadOnlySpan<byte> head, ReadOnlySpan<Cell> row)
    {
        to.Write(head);
        foreach (var cell in row)
        {
            to.Write(","u8);
            Write(to, cell.Kind switch
            {
                CellKind.Null => "",
                CellKind.Float => Decimal(cell.Float),
                CellKind.Text => Quoted(cell.Text),
                CellKind.Time =>
                    (cell.Integer / (long)(epoch ?? TimePrecision.Nanoseconds)).ToString(CultureInfo.InvariantCulture),
                _ => cell.ToString(),
            });
        }

        to.Write("\n"u8);
    }
}
