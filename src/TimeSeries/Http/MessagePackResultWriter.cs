using System.IO.Pipelines;
using Trefoil.TimeSeries.Query;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Writes answers as InfluxDB's MessagePack.</summary>
/// <remarks>An array begins with its length, so without chunks each statement's result must come whole.</remarks>
/// <param name="to">The body of the answer.</param>
/// <param name="epoch">The unit of times; null writes them as an extension type.</param>
/// <param name="isChunked">Each piece is a document of its own.</param>
/// <param name="statements">How many results there are without chunks.</param>
internal sealed class MessagePackResultWriter(PipeWriter to, TimePrecision? epoch, bool isChunked, int statements)
    : IResultWriter
{
    private readonly MessagePackEncoder _pack = new(to);
    private bool _hasBegun;

    public async ValueTask WriteAsync(QueryResult result, CancellationToken cancellation)
    {
        if (isChunked || !_hasBegun)
        {
            Begin(isChunked ? 1 : statements);
        }

        if (result.Error is not null)
        {
            _pack.Error(result.Error);
        }
        else
        {
            _pack.Map(2 + (result.IsPartial ? 1 : 0) + (result.Warning is null ? 0 : 1));
            _pack.Text("statement_id");
            _pack.Integer(result.StatementId);
            WriteWarning(result.Warning);
            _pack.Text("series");
            _pack.Array(result.Series.Count);
            foreach (var series in result.Series)
            {
                await WriteAsync(series, cancellation);
            }

            WritePartial(result.IsPartial);
        }

        if (isChunked)
        {
            await to.FlushAsync(cancellation);
        }
    }

    public async ValueTask CompleteAsync(CancellationToken cancellation)
    {
        if (!isChunked && !_hasBegun)
        {
            Begin(0);
        }

        await to.FlushAsync(cancellation);
    }

    private void WriteWarning(string? warning)
    {
        if (warning is not null)
        {
            _pack.Text("messages");
            _pack.Array(1);
            _pack.Map(2);
            _pack.Text("level");
            _pack.Text("warning");
            _pack.Text("text");
            _pack.Text(warning);
        }
    }

    private void Begin(int results)
    {
        _pack.Map(1);
        _pack.Text("results");
        _pack.Array(results);
        _hasBegun = true;
    }

    private async ValueTask WriteAsync(ResultSeries series, CancellationToken cancellation)
    {
        WriteHead(series);
        for (var row = 0; row < series.Count; row++)
        {
            WriteRow(series[row]);
            if (to.UnflushedBytes >= IResultWriter.FlushBytes)
            {
                await to.FlushAsync(cancellation);
            }
        }

        WritePartial(series.IsPartial);
    }

    private void WriteHead(ResultSeries series)
    {
        _pack.Map(2 + Math.Sign(series.Name.Length) + Math.Sign(series.Tags.Count) + (series.IsPartial ? 1 : 0));
        if (series.Name.Length > 0)
        {
            _pack.Text("name");
            _pack.Text(series.Name);
        }

        if (series.Tags.Count > 0)
        {
            _pack.Text("tags");
            _pack.Map(series.Tags.Count);
            foreach (var tag in series.Tags)
            {
                _pack.Text(tag.Key);
                _pack.Text(tag.Value);
            }
        }

        _pack.Text("columns");
        _pack.Array(series.Columns.Count);
        foreach (var column in series.Columns)
        {
            _pack.Text(column);
        }

        _pack.Text("values");
        _pack.Array(series.Count);
    }

    private void WritePartial(bool isPartial)
    {
        if (isPartial)
        {
            _pack.Text("partial");
            _pack.Boolean(true);
        }
    }

    private void WriteRow(ReadOnlySpan<Cell> row)
    {
        _pack.Array(row.Length);
        foreach (var cell in row)
        {
            switch (cell.Kind)
            {
                case CellKind.Null:
                    _pack.Null();
                    break;
                case CellKind.Float:
                    _pack.Float(cell.Float);
                    break;
                case CellKind.Integer:
                    _pack.Integer(cell.Integer);
                    break;
                case CellKind.Unsigned:
                    _pack.Unsigned(cell.Unsigned);
                    break;
                case CellKind.Boolean:
                    _pack.Boolean(cell.Boolean);
                    break;
                case CellKind.Text:
                    _pack.Text(cell.Text);
                    break;
                case CellKind.Time when epoch is { } unit:
                    _pack.Integer(cell.Integer / (long)unit);
                    break;
                default:
                    _pack.Time(cell.Integer);
                    break;
            }
        }
    }
}
