using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Serve;

/// <summary><c>log_format = json</c>: one object per line. Levels have the names that <c>log_level</c> takes.</summary>
internal sealed class JsonLog() : ConsoleFormatter(FormatterName)
{
    public const string Format = "json";

    /// <summary>The built-in formatter is named "json" and would take precedence.</summary>
    public const string FormatterName = "trefoil-json";

    /// <summary>Control characters are still escaped.</summary>
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Logs a startup failure instead of printing it on stderr.</summary>
    public static CliFailure Report(CliFailure failure, TextWriter output)
    {
        KeyValuePair<string, object?>[] fields = [new("ExitCode", failure.ExitCode)];
        new JsonLog().Write(
            new LogEntry<KeyValuePair<string, object?>[]>(
                LogLevel.Critical, "trefoil", new(452, "StartFailed"), fields, null, (_, _) => failure.Message),
            null, output);
        return failure with { IsReported = true };
    }

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line, Options))
        {
            json.WriteStartObject();
            json.WriteString(
                "time", TimeProvider.System.GetUtcNow().ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
            json.WriteString("level", NameOf(logEntry.LogLevel));
            json.WriteString("category", logEntry.Category);
            json.WriteNumber("event_id", logEntry.EventId.Id);
            json.WriteString("event", logEntry.EventId.Name);
            json.WriteString("message", logEntry.Formatter(logEntry.State, logEntry.Exception));
            if (logEntry.Exception is { } exception)
            {
                json.WriteString("exception", exception.ToString());
            }

            WriteFields(json, logEntry.State as IEnumerable<KeyValuePair<string, object?>> ?? []);
            json.WriteEndObject();
        }

        textWriter.Write(Encoding.UTF8.GetString(line.WrittenSpan) + "\n");
    }

    private static void WriteFields(Utf8JsonWriter json, IEnumerable<KeyValuePair<string, object?>> fields)
    {
        json.WriteStartObject("fields");
        foreach (var (name, value) in fields.Where(field => field.Key != "{OriginalFormat}"))
        {
            json.WritePropertyName(JsonNamingPolicy.SnakeCaseLower.ConvertName(name));
            var text = value is null ? null : Convert.ToString(value, CultureInfo.InvariantCulture);
            if (value is int or uint or long or ulong || (value is double real && double.IsFinite(real)))
            {
                json.WriteRawValue(text!);
            }
            else
            {
                json.WriteStringValue(text);
            }
        }

        json.WriteEndObject();
    }

    private static string NameOf(LogLevel level) => level switch
    {
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "error",
        LogLevel.Critical => "critical",
        _ => "debug",
    };
}
