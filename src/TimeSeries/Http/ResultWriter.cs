using System.Buffers;
using System.IO.Pipelines;
using System.Text.Encodings.Web;
using System.Text.Json;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Writes answers to queries as InfluxDB's JSON, piece by piece: the text of a long answer is never whole in memory.</summary>
/// <param name="to">The body of the answer.</param>
/// <param name="epoch">The unit of times; null writes them as RFC 3339.</param>
/// <param name="isChunked">Each piece is a document on a line of its own; else all are joined into one.</param>
/// <param name="isPretty">Indented by four.</param>
internal sealed class ResultWriter(PipeWriter to, TimePrecision? epoch, bool isChunked, bool isPretty)
    : IResultWriter, IDisposable
{
    private readonly Utf8JsonWriter _json = new(to, new JsonWriterOptions
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, // the answer is no part of a page
        Indented = isPretty,
        IndentSize = 4,
        NewLine = "\n",
    });

    private bool _hasBegun;

    // Without chunks, the pieces of a statement are joined: these are open between them.
    private bool _isInStatement;
    private bool _isInSeries;

    private bool IsFull => _json.BytesPending + to.UnflushedBytes >= IResultWriter.FlushBytes;

    /// <summary>Writes a piece.</summary>
    public async ValueTask WriteAsync(QueryResult result, CancellationToken cancellation)
    {
        Begin();
        var hasSeries = _isInStatement || result.Series.Count > 0;
        if (!_isInStatement)
        {
            _json.WriteStartObject();
            _json.WriteNumber("statement_id", result.StatementId);
            if (hasSeries)
            {
                _json.WriteStartArray("series");
            }
        }

        foreach (var series in result.Series)
        {
            await WriteAsync(series, cancellation);
        }

        _isInStatement = result.IsPartial && !isChunked;
        if (_isInStatement)
        {
            return;
        }

        if (_isInSeries)
        {
            EndSeries(hasValues: true, isPartial: true); // an error cut it short
        }

        if (hasSeries)
        {
            _json.WriteEndArray();
        }

        WriteWarning(result.Warning);
        if (result.Error is not null)
        {
            _json.WriteString("error", result.Error);
        }

        if (result.IsPartial)
        {
            _json.WriteBoolean("partial", true);
        }

        _json.WriteEndObject();
        if (isChunked)
        {
            End();
            await to.FlushAsync(cancellation);
        }
    }

    /// <summary>Writes the end.</summary>
    public async ValueTask CompleteAsync(CancellationToken cancellation)
    {
        if (!isChunked)
        {
            Begin();
            End();
        }

        await to.FlushAsync(cancellation);
    }

    /// <inheritdoc/>
    public void Dispose() => _json.Dispose();

    private void WriteWarning(string? warning)
    {
        if (warning is not null)
        {
            _json.WriteStartArray("messages");
            _json.WriteStartObject();
            _json.WriteString("level", "warning");
            _json.WriteString("text", warning);
            _json.WriteEndObject();
            _json.WriteEndArray();
        }
    }

    private void Begin()
    {
        if (!_hasBegun)
        {
            _json.WriteStartObject();
            _json.WriteStartArray("results");
            _hasBegun = true;
        }
    }

    private void End()
    {
        _json.WriteEndArray();
        _json.WriteEndObject();
        _json.Flush();
        _json.Reset();
        to.Write("\n"u8);
        _hasBegun = false;
    }

    private async ValueTask WriteAsync(ResultSeries series, CancellationToken cancellation)
    {
        if (!_isInSeries)
        {
            WriteHead(series);
        }

        for (var row = 0; row < series.Count;)
        {
            row = WriteRows(series, row);
            if (IsFull)
            {
                _json.Flush();
                await to.FlushAsync(cancellation);
            }
        }

        _isInSeries = series.IsPartial && !isChunked;
        if (!_isInSeries)
        {
            EndSeries(series.Count > 0, series.IsPartial);
        }
    }

    private void EndSeries(bool hasValues, bool isPartial)
    {
        if (hasValues)
        {
            _json.WriteEndArray();
        }

        if (isPartial)
        {
            _json.WriteBoolean("partial", true);
        }

        _json.WriteEndObject();
        _isInSeries = false;
    }

    private void WriteHead(ResultSeries series)
    {
        _json.WriteStartObject();
        if (series.Name.Length > 0)
        {
            _json.WriteString("name", series.Name);
        }

        if (series.Tags.Count > 0)
        {
            _json.WriteStartObject("tags");
            foreach (var tag in series.Tags)
            {
                _json.WriteString(tag.Key, tag.Value);
            }

            _json.WriteEndObject();
        }

        _json.WriteStartArray("columns");
        foreach (var column in series.Columns)
        {
            _json.WriteStringValue(column);
        }

        _json.WriteEndArray();
        if (series.Count > 0)
        {
            _json.WriteStartArray("values");
        }
    }

    /// <summary>Writes at least one row, and stops when it is time to flush; returns the next row.</summary>
    private int WriteRows(ResultSeries series, int row)
    {
        var room = IResultWriter.FlushBytes - to.UnflushedBytes + _json.BytesCommitted;
        do
        {
            _json.WriteStartArray();
            foreach (var cell in series[row])
            {
                Write(cell, series.Zone);
            }

            _json.WriteEndArray();
        }
        while (++row < series.Count && _json.BytesCommitted + _json.BytesPending < room);
        return row;
    }

    private void Write(Cell cell, TimeZoneInfo? zone)
    {
        switch (cell.Kind)
        {
            case CellKind.Null:
                _json.WriteNullValue();
                break;
            case CellKind.Float:
                _json.WriteNumberValue(cell.Float);
                break;
            case CellKind.Integer:
                _json.WriteNumberValue(cell.Integer);
                break;
            case CellKind.Unsigned:
                _json.WriteNumberValue(cell.Unsigned);
                break;
            case CellKind.Boolean:
                _json.WriteBooleanValue(cell.Boolean);
                break;
            case CellKind.Text:
                _json.WriteStringValue(cell.Text);
                break;
            default:
                WriteTime(cell.Integer, zone);
                break;
        }
    }

    private void WriteTime(long ns, TimeZoneInfo? zone)
    {
        if (epoch is { } unit)
        {
            _json.WriteNumberValue(ns / (long)unit);
            return;
        }

        _json.WriteStringValue(TimeText.Format(ns, zone, stackalloc char[TimeText.MaxLength]));
    }
}
