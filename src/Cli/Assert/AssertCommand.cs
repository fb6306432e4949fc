using System.CommandLine;
using System.Globalization;
using Trefoil.Assertions.Model;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary><c>trefoil assert</c>: its subcommands and their options.</summary>
internal static class AssertCommand
{
    private delegate Task<CliFailure?> Work(ParseResult parsed, AssertClient client, CancellationToken cancellation);

    private delegate Task<CliFailure?> Read(
        AssertClient client, IReadOnlyList<(string Name, string? Value)> parameters, int limit, bool json,
        TextWriter output, CancellationToken cancellation);

    public static Command Build(TimeProvider time, Terminal terminal) =>
        new("assert", "Write and query assertions (claims, which may contradict each other).")
        {
            Put(time, "put", "Write one claim. Prints its id and whether it is new.", updates: null),
            Put(time, "set", "Write one claim that replaces your earlier ones about its subject and predicate. Needs --key.", new(time)),
            Get(time),
            Reading(time, "query", "Resolve claims with a lens. Prints one row per subject and predicate, or more for some lenses.", ReadVerbs.QueryAsync),
            Reading(time, "explain", "Resolve claims and show which rule decided between which claims.", ReadVerbs.ExplainAsync),
            Contested(time),
            Import(time, terminal),
            Export(time),
            Watch(time),
            Vote(time),
            Act(time, "retract", "Permanently retract a claim, as its author.", [], (_, act, cancellation) => act.RetractAsync(cancellation)),
            Review(time),
            Erase(time),
            Model(
                time, "learn", "Learn from their agreement how reliable agents are, for the reliability lens.",
                "Learn from, and apply to, the subjects under this path. '' means all.",
                (verbs, prefix, cancellation) => verbs.LearnAsync(prefix!, cancellation),
                normalize: LensOptions.Normalize()),
            Model(
                time, "models", "List the learned models, or show one.", "Show the agents of this prefix's model.",
                (verbs, prefix, cancellation) =>
                    prefix is null ? verbs.ListAsync(cancellation) : verbs.ShowAsync(prefix, cancellation),
                needsPrefix: false),
            Model(
                time, "forget", "Delete a learned model. The claims stay.",
                "The prefix that the model was learned for.",
                (verbs, prefix, cancellation) => verbs.ForgetAsync(prefix!, cancellation)),
            Keygen(),
        };

    private static Command Put(TimeProvider time, string name, string description, Claims.UpdateClock? updates)
    {
        var input = new Argument<string?>("from") { Description = "'-' reads the claim as a JSON object from stdin instead of flags.", HelpName = "-", Arity = ArgumentArity.ZeroOrOne };
        var (claim, json) = (new ClaimOptions(), Json("Print the raw JSON response."));
        var key = KeyFile.Option("Sign the claim with this private key, which becomes its agent.");
        return Make(time, name, description, [input, .. claim.All, key, json], async (parsed, client, cancellation) =>
        {
            if (updates is not null && parsed.GetValue(key) is null)
            {
                return CliFailure.Usage("assert set: pass the author's --key, from `trefoil assert keygen FILE`.");
            }

            var from = parsed.GetValue(input);
            if (from is not (null or "-") || (from is not null && claim.IsAnyGiven(parsed)))
            {
                return CliFailure.Usage($"assert {name}: use either - with a JSON object on stdin, or flags, but not both. See `trefoil assert {name} --help`.");
            }

            var (body, problem) = from is null
                ? claim.Claim(parsed)
                : await Task.Run(() => PutVerb.Read(Console.OpenStandardInput())).WaitAsync(cancellation);
            if (body is not null && parsed.GetValue(key) is { } signer)
            {
                var named = Members.Parse(body).Said("agent");
                if (AgentKey.TryParse(named, out var agent) && !agent.IsAnonymous && $"{agent}" != signer.Agent)
                {
                    return CliFailure.Usage(
                        $"assert {name}: the claim names agent {agent}, but --key is that of {signer.Agent}.");
                }

                body = signer.SignClaim(body, updates?.Next());
            }

            if (body is not null && updates is not null && PutVerb.IsOutOfPeriod(body, client.Time))
            {
                client.Warned?.Invoke(Claims.DatedUpdate.Warning);
            }

            return body is null
                ? CliFailure.Usage($"assert {name}: {problem} See `trefoil assert {name} --help`.")
                : await PutVerb.RunAsync(client, body, parsed.GetValue(json) || parsed.WantsJson(), parsed.InvocationConfiguration.Output, cancellation);
        });
    }

    private static Command Vote(TimeProvider time)
    {
        var value = new Option<decimal>("--value") { Description = "The vote, from -1 to 1.", HelpName = "V", Required = true };
        return Act(time, "vote", "Vote on a claim. An agent's last vote counts.", [value], (parsed, act, cancellation) =>
            act.VoteAsync(parsed.GetValue(value), cancellation));
    }

    private static Command Review(TimeProvider time)
    {
        var state = new Option<string>("--state") { Description = $"{string.Join(", ", Lifecycles.All)}.", HelpName = "STATE", Required = true };
        return Act(time, "review", "Set a claim's review state. The last review counts.", [state], (parsed, act, cancellation) =>
            act.ReviewAsync(parsed.GetRequiredValue(state), cancellation));
    }

    private static Command Act(
        TimeProvider time, string name, string description, Option[] own,
        Func<ParseResult, ActVerbs, CancellationToken, Task<CliFailure?>> act)
    {
        var id = new Argument<string>("id") { Description = "Claim id: 64 hex digits, as printed by put and query." };
        var (key, json) = (KeyFile.Option("Sign with this private key. Default: act anonymously."), Json("Print the raw JSON response."));
        return Make(time, name, description, [id, .. own, key, json], async (parsed, client, cancellation) =>
            AssertionId.TryParse(parsed.GetRequiredValue(id), out var claim)
                ? await act(parsed, new(client, claim, parsed.GetValue(key), parsed.GetValue(json) || parsed.WantsJson(), parsed.InvocationConfiguration.Output), cancellation)
                : CliFailure.Usage($"assert {name}: an id is 64 hex digits, not '{parsed.GetRequiredValue(id)}'."));
    }

    private static Command Model(
        TimeProvider time, string name, string description, string prefixHelp,
        Func<ModelVerbs, string?, CancellationToken, Task<CliFailure?>> run, bool needsPrefix = true,
        Option<bool>? normalize = null)
    {
        var prefix = new Option<string?>("--prefix") { Description = prefixHelp, HelpName = "PATH" };
        prefix.Required = needsPrefix;
        var json = Json("Print the raw JSON response.");
        Symbol[] own = normalize is null ? [prefix, json] : [prefix, normalize, json];
        return Make(time, name, description, own, (parsed, client, cancellation) => run(
            new(client, parsed.GetValue(json) || parsed.WantsJson(), parsed.InvocationConfiguration.Output)
            {
                Normalizes = normalize is not null && parsed.GetValue(normalize),
            },
            parsed.GetValue(prefix), cancellation));
    }

    private static Command Keygen()
    {
        var file = new Argument<string>("file") { Description = "New file for the private key (PEM, mode 0600)." };
        var command = new Command("keygen", "Make an Ed25519 key for --key. Prints the public key, which is the agent.") { file };
        command.Does((parsed, _) => KeyFile.GenerateAsync(parsed.GetRequiredValue(file), parsed.InvocationConfiguration.Output));
        return command;
    }

    private static Command Get(TimeProvider time)
    {
        var id = new Argument<string>("id") { Description = "Claim id: 64 hex digits, as printed by put and query." };
        var json = Json("Print the raw JSON response.");
        return Make(time, "get", "Show one claim and its history.", [id, json], (parsed, client, cancellation) =>
            ReadVerbs.GetAsync(client, parsed.GetRequiredValue(id), parsed.GetValue(json) || parsed.WantsJson(), parsed.InvocationConfiguration.Output, cancellation));
    }

    private static Command Reading(TimeProvider time, string name, string description, Read read)
    {
        var lens = new LensOptions();
        return Paged(time, name, description, lens.All, lens.Parameters, most: null, read);
    }

    private static Command Contested(TimeProvider time)
    {
        Option<string?>[] own =
        [
            new("--prefix") { Description = "Only subjects under this path, such as drug.", HelpName = "PATH" },
            new("--predicate") { Description = "Only this predicate.", HelpName = "NAME" },
        ];
        return Paged(
            time, "contested", "List the subjects that sources disagree about, the most conflicting first.", own,
            parsed => [.. own.Select(option => (option.Name[2..], parsed.GetValue(option)))], 20,
            ReadVerbs.ContestedAsync);
    }

    private static Command Paged(
        TimeProvider time, string name, string description, IEnumerable<Option> own,
        Func<ParseResult, IReadOnlyList<(string Name, string? Value)>> parameters, int? most, Read read)
    {
        var json = Json("Print one JSON result per line.");
        var limit = new Option<int?>("--limit")
        {
            Description = $"Maximum number of results. Default: {most?.ToString(CultureInfo.InvariantCulture) ?? "all"}.",
            HelpName = "N",
        };
        AtLeastOne(limit);
        return Make(time, name, description, [.. own, limit, json], async (parsed, client, cancellation) =>
        {
            var (output, isJson) = (parsed.InvocationConfiguration.Output, parsed.WantsJson());
            using var lines = new StringWriter { NewLine = "\n" };
            var failure = await read(
                client, parameters(parsed), parsed.GetValue(limit) ?? most ?? int.MaxValue, isJson || parsed.GetValue(json),
                isJson ? lines : output, cancellation);
            if (isJson && failure is null)
            {
                output.WriteLine($"{{\"answers\":[{lines.ToString().TrimEnd().Replace('\n', ',')}]}}");
            }

            return failure;
        });
    }

    private static Command Import(TimeProvider time, Terminal terminal)
    {
        var verb = new ImportVerb(terminal);
        return Make(time, "import", "Import claims from a file. Rejected lines go to stderr and cause exit code 1; the rest are stored.", verb.Symbols, verb.RunAsync);
    }

    private static Command Erase(TimeProvider time)
    {
        var verb = new EraseVerb();
        const string About =
            "Permanently redact all claims of a subject or prefix, and wait until they have left the disks.";
        return Make(time, "erase", About, verb.Symbols, verb.RunAsync);
    }

    private static Command Export(TimeProvider time)
    {
        var verb = new ExportVerb();
        const string About =
            "Export all claims as JSON lines, the earliest first, with their signatures, times, votes and reviews.";
        return Make(time, "export", About, verb.Symbols, verb.RunAsync);
    }

    private static Command Watch(TimeProvider time)
    {
        var prefix = new Option<string?>("--prefix") { Description = "Only subjects under this path, such as drug.", HelpName = "PATH" };
        var since = new Option<ulong?>("--since") { Description = "0 starts at the beginning. Another number follows only this node's ranges, after that arrival. Default: now.", HelpName = "ARRIVAL" };
        var limit = new Option<long>("--limit") { Description = "Exit after N events. Default: unlimited.", HelpName = "N" };
        AtLeastOne(limit);
        var json = Json("Print each event as JSON.");
        return Make(time, "watch", "Follow the feed of claims, votes and reviews until Ctrl-C. Reconnects automatically.", [prefix, since, limit, json], (parsed, client, cancellation) =>
            FeedVerbs.WatchAsync(
                client, parsed.GetValue(prefix), parsed.GetValue(since), parsed.GetResult(limit) is null ? long.MaxValue : parsed.GetValue(limit), parsed.GetValue(json) || parsed.WantsJson(),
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
        var reads = name is "get" or "query" or "explain" or "contested" or "export" or "watch" or "erase";
        var marks = reads ? new MarkedAnswers() : null;
        var command = new Command(name, description).With([.. own, .. marks?.Symbols ?? []]);
        HttpPort.Api.Does(command, time, async (parsed, access, url, cancellation) =>
        {
            using var client = new AssertClient(url, time, access)
            {
                Rule = marks?.RuleOf(parsed) ?? default,
                Warned = MarkedAnswers.WarnOnce(parsed.InvocationConfiguration.Error),
            };
            return await work(parsed, client, cancellation);
        });
        return command;
    }
}
