using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Trefoil.Cli.Cluster.Moving;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Cluster.Verbs;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster;

/// <summary>The subcommands that move slots.</summary>
internal static class MoveCommands
{
    public static Command Reshard(ClusterOptions common)
    {
        var to = new Option<string?>("--to") { Description = "Node that receives the slots.", HelpName = "NODE" };
        var from = new Option<string[]>("--from") { Description = "Source node. Repeatable. Default: all others, in proportion to their slots.", HelpName = "NODE", DefaultValueFactory = _ => [] };
        var slots = new Option<int?>("--slots") { Description = "Number of slots to move.", HelpName = "N" };
        var ranges = new Option<string?>("--ranges") { Description = "Slots to move, such as 0-99,200. An alternative to --slots.", HelpName = "RANGES" };
        var cancel = new Option<bool>("--cancel") { Description = "Cancel all running migrations instead. Their slots stay on the source." };
        var (perJob, parallel) = (SlotsPerJob(), Parallel());
        return common.Changing("reshard", "Move slots and their keys to one node, online.", [to, from, slots, ranges, cancel, perJob, parallel],
            async (parsed, session, cancellation) =>
            {
                if (parsed.GetValue(cancel))
                {
                    return await ReshardVerb.CancelAsync(session, cancellation);
                }

                var (request, problem) = Request(parsed.GetValue(to), parsed.GetValue(from)!, parsed.GetValue(slots), parsed.GetValue(ranges));
                return request is null
                    ? CliFailure.Usage($"cluster reshard: {problem}. See `trefoil cluster reshard --help`.")
                    : await ReshardVerb.RunAsync(session, request, Limits(parsed, perJob, parallel), cancellation);
            });
    }

    public static Command Rebalance(ClusterOptions common)
    {
        var weights = new Option<string[]>("--weight") { Description = "Relative share of a node (default 1; 0 empties it). Repeatable.", HelpName = "NODE=W", DefaultValueFactory = _ => [] };
        weights.Validators.Add(Each(word => WeightOf(word) is null ? $"invalid weight '{word}': use NODE=W with W of 0 or more, such as 127.0.0.1:7001=0.5." : null));
        var threshold = new Option<double>("--threshold") { Description = "Move nothing while every primary is within this many percent of its share.", HelpName = "P", DefaultValueFactory = _ => DefaultThreshold };
        threshold.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && !(double.TryParse(result.Tokens[0].Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var percent) && percent >= 0))
            {
                result.AddError($"--threshold must be a percentage of 0 or more, not '{result.Tokens[0].Value}'.");
            }
        });
        var (perJob, parallel) = (SlotsPerJob(), Parallel());
        return common.Changing("rebalance", "Spread slots evenly over all primaries, including empty ones, online.", [weights, threshold, perJob, parallel],
            (parsed, session, cancellation) => RebalanceVerbs.RebalanceAsync(
                session, [.. parsed.GetValue(weights)!.Select(word => WeightOf(word)!.Value)], parsed.GetValue(threshold), Limits(parsed, perJob, parallel), cancellation));
    }

    public static Command Drain(ClusterOptions common)
    {
        var node = ClusterOptions.Node("The node to empty. In a manual cluster: a primary, whose replicas stay its replicas.");
        var to = new Option<string[]>("--to") { Description = "Node that receives its slots. Repeatable. Default: all other primaries, evenly.", HelpName = "NODE", DefaultValueFactory = _ => [] };
        var cancel = new Option<bool>("--cancel") { Description = "Let the node hold data again. In a manual cluster its slots do not return." };
        var (perJob, parallel) = (SlotsPerJob(), Parallel());
        return common.Changing("drain", "Move keys, claims and points off a node, in preparation for 'remove'.", [node, to, cancel, perJob, parallel], RunAsync);

        async Task<CliFailure?> RunAsync(ParseResult parsed, ClusterSession session, CancellationToken cancellation)
        {
            var (name, cancels) = (parsed.GetRequiredValue(node), parsed.GetValue(cancel));
            var manual = Array.Find<Option>([to, perJob, parallel], option => parsed.GetResult(option) is { Implicit: false });
            return await session.LookWholeAsync(cancellation) switch
            {
                (null, var failure) => failure,
                ({ IsManaged: true }, _) when manual is not null => ManagedVerbs.Automatic(manual.Name),
                ({ IsManaged: true } view, _) => await ManagedVerbs.DrainAsync(session, view, name, cancels, cancellation),
                _ when cancels => await RangeVerbs.DrainAsync(session, name, cancels, cancellation),
                _ => await RebalanceVerbs.DrainAsync(
                    session, name, parsed.GetValue(to)!, Limits(parsed, perJob, parallel), cancellation)
                    ?? await RangeVerbs.DrainAsync(session, name, cancels, cancellation),
            };
        }
    }

    private const double DefaultThreshold = 2;

    private static (ReshardRequest? Request, string? Problem) Request(string? to, string[] from, int? slots, string? ranges)
    {
        if (to is null)
        {
            return (null, "--to is required: the node that receives the slots");
        }

        if (slots is null == ranges is null)
        {
            return (null, "pass exactly one of --slots and --ranges");
        }

        if (slots is < 1 or > HashSlot.Count)
        {
            return (null, $"--slots must be from 1 to {HashSlot.Count}");
        }

        if (ranges is null)
        {
            return (new ReshardRequest(to, from is ["all"] ? [] : from, slots, null), null);
        }

        var (read, problem) = SlotRanges.Read(ranges);
        return read is null ? (null, problem) : (new ReshardRequest(to, from is ["all"] ? [] : from, null, read), null);
    }

    private static (string Node, double Weight)? WeightOf(string word) =>
        word.LastIndexOf('=') is var split and > 0
        && double.TryParse(word.AsSpan(split + 1), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var weight)
            ? (word[..split], weight)
            : null;

    private static Option<int> SlotsPerJob() => Positive(
        "--slots-per-job", $"Slots per migration. A migration restarts if one of its primaries fails. Default: {MoveLimits.DefaultSlotsPerJob}.", MoveLimits.DefaultSlotsPerJob);

    private static Option<int> Parallel() => Positive(
        "--parallel", $"Concurrent migrations, each between a different pair of nodes. Default: {MoveLimits.DefaultParallel}.", MoveLimits.DefaultParallel);

    private static Option<int> Positive(string name, string description, int value) => new(name)
    {
        Description = description,
        HelpName = "N",
        CustomParser = result =>
        {
            if (int.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is > 0 and <= HashSlot.Count)
            {
                return number;
            }

            result.AddError($"{name} must be from 1 to {HashSlot.Count}, not '{result.Tokens[0].Value}'.");
            return value;
        },
    };

    private static MoveLimits Limits(ParseResult parsed, Option<int> perJob, Option<int> parallel) => new(
        parsed.GetResult(perJob) is null ? MoveLimits.DefaultSlotsPerJob : parsed.GetValue(perJob),
        parsed.GetResult(parallel) is null ? MoveLimits.DefaultParallel : parsed.GetValue(parallel));

    private static Action<OptionResult> Each(Func<string, string?> problemOf) => result =>
    {
        foreach (var problem in result.Tokens.Select(token => problemOf(token.Value)).OfType<string>())
        {
            result.AddError(problem);
        }
    };
}
