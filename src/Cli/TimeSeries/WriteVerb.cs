using Spectre.Console;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Node.Overview.Picture;

namespace Trefoil.Cli.TimeSeries;

/// <summary>write: a file of points.</summary>
internal static class WriteVerb
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    public static async Task<CliFailure?> RunAsync(
        TsClient client, string path, string database, string precision, Terminal terminal, bool json,
        TextWriter output, TextWriter error, CancellationToken cancellation)
    {
        Stream file;
        try
        {
            file = path == "-" ? Console.OpenStandardInput() : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, 1 << 16, useAsync: false);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return CliFailure.Usage($"ts write: '{path}' cannot be read: {unreadable.Message}");
        }

        await using (file)
        {
            var (_, failure) = await client.QueryAsync($"CREATE DATABASE {InfluxName(database)}", "", cancellation);
            if (failure is not null)
            {
                return failure;
            }

            var name = path == "-" ? "stdin" : path;
            var target = "/write" + AssertClient.Query([("db", database), ("precision", precision)]);
            var refusals = new List<string>();
            (var bytes, failure) = await (!json && terminal.CanDraw && file.CanSeek && file.Length > 0
                ? WithBarAsync(client, file, target, refusals, cancellation)
                : WithLinesAsync(client, file, target, refusals, error, cancellation));
            foreach (var refusal in refusals)
            {
                await error.WriteLineAsync($"{name}: {Screen.Safe(refusal)}");
            }

            await output.WriteLineAsync(json ? Json(database, bytes, refusals)
                : $"{Say.Bytes(bytes)} of points written to {Screen.Safe(database)}{(refusals.Count == 0 ? "" : ", except those that were refused")}");
            return failure ?? (refusals.Count == 0 ? null : CliFailure.Failed($"{name}: some points were refused; the others are stored."));
        }
    }

    private static string Json(string database, long bytes, List<string> refusals) => JsonText.Object(json =>
    {
        json.WriteString("database", database);
        json.WriteNumber("bytes", bytes);
        json.Strings("refused", refusals);
    });

    private static async Task<(long Bytes, CliFailure? Failure)> WithBarAsync(TsClient client, Stream file, string target, List<string> refusals, CancellationToken cancellation) =>
        await AnsiConsole.Console.Progress()
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn())
            .StartAsync(async context =>
            {
                var bar = context.AddTask("write", maxValue: file.Length);
                return await SendAsync(client, file, target, refusals, written => bar.Value = written, cancellation);
            });

    private static Task<(long Bytes, CliFailure? Failure)> WithLinesAsync(
        TsClient client, Stream file, string target, List<string> refusals, TextWriter error, CancellationToken cancellation)
    {
        var shown = client.Time.GetTimestamp();
        return SendAsync(client, file, target, refusals, written =>
        {
            if (client.Time.GetElapsedTime(shown) >= Quiet)
            {
                shown = client.Time.GetTimestamp();
                error.WriteLine($"{Say.Bytes(written)} written");
            }
        }, cancellation);
    }

    private static async Task<(long Bytes, CliFailure? Failure)> SendAsync(
        TsClient client, Stream file, string target, List<string> refusals, Action<long> progress, CancellationToken cancellation)
    {
        var points = new PointFile(file);
        while (true)
        {
            var part = await points.ReadAsync(cancellation);
            if (part.IsEmpty)
            {
                return (points.Bytes, null);
            }

            // The node names lines of what it was sent, unless it is told where that begins.
            var (refused, failure) = await client.WriteAsync($"{target}&first_line={points.Line}", part, cancellation);
            if (failure is not null)
            {
                return (points.Bytes - part.Length, failure with { Message = $"{failure.Message} Points from line {points.Line} on may not be stored. Run the command again; duplicates are harmless." });
            }

            if (refused is not null)
            {
                refusals.Add(refused);
            }

            progress(points.Bytes);
        }
    }

    private static string InfluxName(string name) => $"\"{name.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
