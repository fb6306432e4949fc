using Trefoil.KeyValue.Commands;

namespace Trefoil.Gateway.Keys;

/// <summary>What a gateway does with a command.</summary>
internal enum RoutingPolicy
{
    /// <summary>Only a node can answer it, or only for itself.</summary>
    Refused,

    /// <summary>The gateway answers.</summary>
    Here,

    /// <summary>To the owner of the slot of its keys.</summary>
    ByKey,

    /// <summary>As <see cref="ByKey"/>, or a piece to each owner if the keys lie in several slots.</summary>
    ByEachKey,

    /// <summary>As <see cref="ByKey"/>, on a connection of its own: it may wait.</summary>
    Waiting,

    /// <summary>As <see cref="ByKey"/>, or as <see cref="Anywhere"/> without keys. Never repeated if it may have run.</summary>
    Script,

    /// <summary>Any node will do, always the same one for one client.</summary>
    Anywhere,

    /// <summary>To all primaries, one answer.</summary>
    Everywhere,

    /// <summary>To all nodes, since replicas have subscribers too; one answer.</summary>
    EveryNode,

    /// <summary>MULTI and its relatives.</summary>
    Transaction,

    /// <summary>On the connection that listens for this client.</summary>
    Subscription,

    /// <summary>On this client's connections to the owners of the channels' slots.</summary>
    ShardSubscription,
}

/// <summary>Each command's policy, from its row: the field <c>gateway</c>, or else its keys, flags and tips.</summary>
internal sealed class RoutingPolicies
{
    private readonly CommandTable _table = CommandTable.Served();
    private readonly Dictionary<CommandSpec, RoutingPolicy> _policies;

    public RoutingPolicies() => _policies = _table.All.ToDictionary(spec => spec, Classify);

    /// <summary>Of every command and subcommand.</summary>
    public IReadOnlyDictionary<CommandSpec, RoutingPolicy> All => _policies;

    public RoutingPolicy this[CommandSpec spec] => _policies[spec];

    /// <summary>Of one call. A stream read without BLOCK needs no connection of its own.</summary>
    public RoutingPolicy Of(CommandSpec spec, CommandArguments words)
    {
        var policy = _policies[spec];
        return policy == RoutingPolicy.Waiting && spec.Group == "stream"
            && MovableKeys.OfStreamRead(words, 0, out var blocks) > 0 && !blocks
            ? RoutingPolicy.ByKey
            : policy;
    }

    /// <summary>The command or subcommand; null if no node has it, or not with so many arguments: a node says so best.</summary>
    public CommandSpec? Find(CommandArguments words)
    {
        var spec = _table.Find(words[0]);
        if (spec is { Subcommands.Count: > 0 } && words.Count > 1)
        {
            spec = CommandTable.Find(spec, words[1]);
        }

        return spec?.AcceptsArity(words.Count) == true ? spec : null;
    }

    /// <summary>How the replies to the pieces of a <see cref="RoutingPolicy.ByEachKey"/> command become one.</summary>
    public static ResponsePolicy ResponsePolicyOf(CommandSpec spec) =>
        spec.Tips.Contains("response_policy:agg_sum") ? ResponsePolicy.Sum
        : spec.Tips.Contains("response_policy:all_succeeded") ? ResponsePolicy.AllSucceeded
        : ResponsePolicy.Elements;

    private static RoutingPolicy Classify(CommandSpec spec) =>
        spec.GatewayPolicy.Length > 0 ? Enum.Parse<RoutingPolicy>(spec.GatewayPolicy, ignoreCase: true)
        : spec.KeySpecs.Count == 0 ? RoutingPolicy.Refused
        : spec.Has(CommandFlags.Blocking) ? RoutingPolicy.Waiting
        : spec.Tips.Contains("request_policy:multi_shard") ? RoutingPolicy.ByEachKey
        : RoutingPolicy.ByKey;
}
