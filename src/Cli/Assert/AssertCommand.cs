using System.CommandLine;
using Trefoil.Cli.Cluster;

namespace Trefoil.Cli.Assert;

/// <summary><c>trefoil assert</c>: its subcommands and their options.</summary>
internal static class AssertCommand
{
    private const string DefaultUrl = "http://127.0.0.1:18180";

    private delegate Task<CliFailure?> Work(ParseResult parsed, AssertClient client, CancellationToken cancellation);

    public static Command Build(TimeProvider time, Terminal terminal) =>
        new("assert", "Write and query assertions (claims, which may contradict each other).")
        {
            Put(time),
            Get(time),
            Reading(time, "query", "Resolve claims with a lens. Prints one row per subject and predicate, or more for some lenses.", ReadVerbs.QueryAsync),
            Reading(time, "explain", "Resolve claims and show which rule decided between which claims.", ReadVerbs.ExplainAsync),
            Import(time, terminal),
            Export(time),
            Watch(time),
        };

    private static Command Put(TimeProvider time)
    {
        var input = new Argument<string?>("from") { Description = "'-' reads the claim as a JSON object from stdin instead of flags.", HelpName = "-", Arity = ArgumentArity.ZeroOrOne };
        var (claim, json) = (new ClaimOptions(), Json("Print the raw JSON response."));
        return Make(time, "put", "Write one claim. Prints its id and whether it is new.", [input, .. claim.All, json], async (parsed, client, cancellation) =>
        {
            var from = parsed.GetValue(input);
            if (from is not (null or "-") || (from is not null && claim.IsAnyGiven(parsed)))
            {
                return CliFailure.Usage("assert put: use either - with a JSON object on stdin, or flags, but not both. See `trefoil assert put --help`.");
            }

            var (body, problem) = from is null
                ? claim.Claim(parsed)
                : (await PutVerb.ReadAsync(Console.OpenStandardInput(), cancellation), $"the claim exceeds {LineReader.MaxLine} bytes. Use import for several claims.");
            return body is null
                ? CliFailure.Usage($"assert put: {problem} See `trefoil assert put --help`.")
                : await PutVerb.RunAsync(client, body, parsed.GetValue(json), parsed.InvocationConfiguration.Output, cancellation);
        });
    }

    private static Command Get(TimeProvider time)
    {
        var id = new Argument<string>("id") { Description = "Claim id: 64 hex digits, as printed by put and query." };
        var json = Json("Print the raw JSON response.");
        return Make(time, "get", "Show one claim and its history.", [id, json], (parsed, client, cancellation) =>
            ReadVerbs.GetAsync(client, parsed.GetRequiredValue(id), parsed.GetValue(json), parsed.InvocationConfiguration.Output, cancellation));
    }

    private static Command Reading(
        TimeProvider time, string name, string description,
        Func<AssertClient, IReadOnlyList<(string Name, string? Value)>, int, bool, TextWriter, CancellationToken, Task<CliFailure?>> read)
    {
        var (lens, json) = (new LensOptions(), Json("Print one JSON result per line."));
        var limit = new Option<int>("--limit") { Description = "Maximum number of results.", HelpName = "N", DefaultValueFactory = _ => 1000 };
        AtLeastOne(limit);
        return Make(time, name, description, [.. lens.All, limit, json], (parsed, client, cancellation) =>
            read(client, lens.Parameters(parsed), parsed.GetValue(limit), parsed.GetValue(json), parsed.InvocationConfiguration.Output, cancellation));
    }

    private static Command Import(TimeProvider time, Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "File with one JSON claim per line; '-' is stdin." };
        return Make(time, "import", "Import claims from a file. Rejected lines go to stderr and cause exit code 1; the rest are stored.", [file], (parsed, client, cancellation) =>
            ImportVerb.RunAsync(client, parsed.GetRequiredValue(file), terminal, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error, cancellation));
    }

    private static Command Export(TimeProvider time)
    {
        var prefix = new Option<string?>("--prefix") { Description = "Only subjects under this path, such as drug.", HelpName = "PATH" };
        var retracted = new Option<bool>("--retracted") { Description = "Include retracted claims. Importing them elsewhere makes them active again." };
        return Make(time, "export", "Export a node's claims, one JSON object per line. Votes, review steps and signatures are not exported.", [prefix, retracted], (parsed, client, cancellation) =>
            FeedVerbs.ExportAsync(client, parsed.GetValue(prefix), parsed.GetValue(retracted), parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error, cancellation));
    }

    private static Command Watch(TimeProvider time)
    {
        var prefix = new Option<string?>("--prefix") { Description = "Only subjects under this path, such as drug.", HelpName = "PATH" };
        var since = new Option<ulong?>("--since") { Description = "Start after this feed position (0 = the beginning). Default: now.", HelpName = "ARRIVAL" };
        var limit = new Option<long>("--limit") { Description = "Exit after N events. Default: unlimited.", HelpName = "N" };
        AtLeastOne(limit);
        var json = Json("Print each event as JSON.");
        return Make(time, "watch", "Follow the feed of claims, votes and reviews until Ctrl-C. Reconnects automatically.", [prefix, since, limit, json], (parsed, client, cancellation) =>
            FeedVerbs.WatchAsync(
                client, parsed.GetValue(prefix), parsed.GetValue(since), parsed.GetResult(limit) is null ? long.MaxValue : parsed.GetValue(limit), parsed.GetValue(json),
                parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error, cancellation));
    }

    private static Option<bool> Json(string description) => new("--json") { Description = description };

    private static void AtLeastOne<T>(Option<T> option) => option.Validators.Add(result =>
    {
        if (result.Tokens.FirstOrDefault(token => !long.TryParse(token.Value, out var number) || number < 1) is { } wrong)
        {
            result.AddError($"{option.Name} must be a positive integer, not '{wrong.Value}'.");
        }
    });

    private static Command Make(TimeProvider time, string name, string description, IReadOnlyList<Symbol> own, Work work)
    {
        var url = new Option<Uri>("--url")
        {
            Description = $"URL of a node's api_port. Default: {DefaultUrl}.",
            HelpName = "URL",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (Uri.TryCreate(text, UriKind.Absolute, out var given) && (given.Scheme is "http" or "https") && given.PathAndQuery == "/")
                {
                    return given;
                }

                result.AddError($"--url must be a URL such as {DefaultUrl}, not '{text}'.");
                return null;
            },
        };
        var command = new Command(name, description);
        foreach (var symbol in own.Append(url))
        {
            if (symbol is Argument argument)
            {
                command.Arguments.Add(argument);
            }
            else
            {
                command.Options.Add((Option)symbol);
            }
        }

        command.Does(async (parsed, cancellation) =>
        {
            using var client = new AssertClient(parsed.GetValue(url) ?? new Uri(DefaultUrl), time);
            return await work(parsed, client, cancellation);
        });
        return command;
    }
}
