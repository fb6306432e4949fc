using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Bench;

/// <summary><c>trefoil bench</c>: its options, and the confirmation prompt before it writes claims.</summary>
internal sealed class BenchCommand(TimeProvider time, Terminal terminal)
{
    private const string Keys = "keys", Assertions = "assertions", TimeSeries = "timeseries";
    private const string ClaimsStay = "the benchmark's claims would stay under trefoil-bench/ until you erase them.";
    private const long MostBytesInFlight = 256 << 20;

    private static readonly string[] Models = [Keys, Assertions, TimeSeries];

    private readonly Argument<string[]> _models =
        new("model") { Description = "Default: all three, one after another.", Arity = ArgumentArity.ZeroOrMore };
    private readonly Option<int?> _clients = Number("--clients", "N", 1, 1000, "Requests in flight. Default: 16.");
    private readonly Option<int?> _duration = Number("--duration", "SECONDS", 1, 86_400, "Time per model. Default: 5.");
    private readonly Option<int?> _requests =
        Number("--requests", "N", 1, int.MaxValue, "Requests per model, instead of a duration.");
    private readonly Option<int?> _batch = Number(
        "--batch", "N", 1, 10_000, "Commands per pipeline, or claims or points per write. Default: 1, and 100 points.",
        "--pipeline");

    private readonly Option<int?> _size =
        Number("--size", "BYTES", 1, 1 << 20, "Size of a value. Default: 64, and a point has only a number.");
    private readonly Option<int?> _reads =
        Number("--reads", "PERCENT", 0, 100, "Share of requests that read. Default: 50.");
    private readonly Option<int?> _keyspace =
        Number("--keyspace", "N", 1, 10_000_000, "Distinct keys, series, and subjects to read. Default: 1000.");
    private readonly Option<int?> _rate = Number(
        "--rate", "N", 1, 10_000_000,
        "Requests per second. Latency then counts from when a request was due. Default: no limit.");

    private readonly Option<bool> _yes =
        new("--yes") { Description = "Write claims without asking. They stay until erased." };
    private readonly Option<Uri> _url = HttpPort.Api.UrlOption(
        "Send HTTP requests to this gateway or port. Default: to all nodes, found through --node.");

    public static Command Build(TimeProvider time, Terminal terminal) => new BenchCommand(time, terminal).Build();

    private static Option<int?> Number(
        string name, string form, int least, int most, string description, params string[] aliases) =>
        new(name, aliases)
        {
            Description = description,
            HelpName = form,
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!int.TryParse(
                    form == "SECONDS" ? text.TrimEnd('s') : text, CultureInfo.InvariantCulture, out var number)
                    || number < least || number > most)
                {
                    result.AddError($"{name} must be a whole number from {least} to {most}, not '{text}'.");
                }

                return number;
            },
        };

    private static async Task<CliFailure?> FinishAsync(
        BenchReport report, ParseResult parsed, bool isNamed, bool isInterrupted)
    {
        var (output, error) = (parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        await output.WriteAsync(parsed.WantsJson() ? report.Json(isInterrupted) : report.Table());

        // A model that was not requested by name may be disabled, or closed to this user.
        var fatal = isNamed || report.Rows.Count == 0 ? report.Skipped.Take(1).ToList() : [];
        foreach (var line in report.Skipped.Except(fatal).Select(skip => $"Skipped {skip.Model}: {skip.Reason.Message}")
            .Concat(report.LeftBehind))
        {
            await error.WriteLineAsync(line);
        }

        return isInterrupted ? CliFailure.Failed("interrupted.")
            : fatal is [var (model, reason)] ? reason with { Message = $"bench {model}: {reason.Message}" }
            : report.Rows.Find(row => row.Tally.Errors > 0) is { } row ? CliFailure.Failed(
                $"{report.Rows.Sum(each => each.Tally.Errors)} requests failed, such as: {Screen.Safe(row.Tally.FirstError!)}")
            : null;
    }

    private Command Build()
    {
        _models.AcceptOnlyFromAmong(Models);
        var command = new Command("bench", "Measure throughput and latency on its own data. Exits 1 if a request fails.")
        {
            _models, _clients, _duration, _requests, _batch, _size, _reads, _keyspace, _rate, _yes, _url,
        };
        ConnectionOptions.Does(command, RunAsync);
        return command;
    }

    private async Task<CliFailure?> RunAsync(ParseResult parsed, ServerAccess access, CancellationToken cancellation)
    {
        var (seconds, requests, url) = (parsed.GetValue(_duration), parsed.GetValue(_requests), parsed.GetValue(_url));
        var plan = new BenchPlan(
            RandomNumberGenerator.GetHexString(12, lowercase: true), parsed.GetValue(_clients) ?? 16,
            requests is null ? TimeSpan.FromSeconds(seconds ?? 5) : null, requests ?? long.MaxValue,
            parsed.GetValue(_batch), parsed.GetValue(_size), parsed.GetValue(_reads) ?? 50,
            parsed.GetValue(_keyspace) ?? 1000, parsed.GetValue(_rate));
        var named = parsed.GetValue(_models) ?? [];
        var models = named.Length > 0 ? named.Distinct().ToArray() : Models;
        var batch = plan.Batch ?? (models.Contains(TimeSeries) ? 100 : 1);
        var problem = seconds is not null && requests is not null ? "use --duration or --requests, not both."
            : url is not null && models.Contains(Keys) && (access.NamedNode is null || models.Length == 1)
                ? "keys are reached through --node, not --url. Name the other models, or pass both options."
            : (long)plan.Clients * batch * ((plan.Size ?? 0) + 200) > MostBytesInFlight
                ? $"more than {Say.Bytes(MostBytesInFlight)} would be in flight. Lower --clients, --batch or --size."
            : null;
        var error = parsed.InvocationConfiguration.Error;
        var mayClaim = problem is null && models.Contains(Assertions)
            && (parsed.GetValue(_yes) || await AskAsync(parsed, cancellation));
        if (problem is not null || (named.Contains(Assertions) && !mayClaim))
        {
            return CliFailure.Usage(
                problem is null ? $"bench assertions: {ClaimsStay} Pass --yes to confirm." : $"bench: {problem}");
        }

        var (verb, targets) =
            (new BenchVerb(plan, error, !Console.IsErrorRedirected, time), new HttpTargets(access, url, time));
        foreach (var model in models.TakeWhile(_ => !cancellation.IsCancellationRequested))
        {
            if (model == Assertions && !mayClaim)
            {
                verb.Report.Skipped.Add((model, CliFailure.Usage($"{ClaimsStay} Pass --yes to confirm.")));
                continue;
            }

            await using IWorkload workload = model switch
            {
                Keys => new KeyWorkload(plan, access, time),
                Assertions => new ClaimWorkload(plan, access, targets, time),
                _ => new PointWorkload(plan, access, targets, time),
            };
            await verb.RunAsync(model, workload, cancellation);
        }

        return await FinishAsync(verb.Report, parsed, named.Length > 0, cancellation.IsCancellationRequested);
    }

    private async Task<bool> AskAsync(ParseResult parsed, CancellationToken cancellation)
    {
        if (!terminal.CanAsk || parsed.WantsJson())
        {
            return false;
        }

        parsed.InvocationConfiguration.Error.Write($"assertions: {ClaimsStay}\nType yes to measure assertions: ");
        return (await Task.Run(terminal.Input.ReadLine, cancellation).WaitAsync(cancellation))?.Trim() == "yes";
    }
}
