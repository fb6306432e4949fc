using Trefoil.KeyValue.Commands;

namespace Trefoil.Gateway.Keys;

/// <summary>What a gateway does with a command.</summary>
internal enum RoutingPolicy
{
    /// <summary>Only a node can answer it, or only for itself.</summary>
    Refused,

    /// <summary>The gateway replies itself.</summary>
    Here,

    /// <summary>To the owner of the slot of its keys.</summary>
    ByKey,

    /// <summary>As <see cref="ByKey"/>, but split among the owners if the keys span several slots.</summary>
    ByEachKey,

    /// <summary>As <see cref="ByKey"/>, on a dedicated connection because it may block.</summary>
    Waiting,

    /// <summary>By key, or to any node if it has no keys. Never retried if it may have run.</summary>
    Script,

    /// <summary>To any node, but always the same one for a given client.</summary>
    Anywhere,

    /// <summary>To all primaries, with one merged reply.</summary>
    Everywhere,

    /// <summary>To all nodes, since replicas have subscribers too, with one merged reply.</summary>
    EveryNode,

    /// <summary>MULTI and related commands.</summary>
    Transaction,

    /// <summary>On this client's subscriber connection.</summary>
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

    public IReadOnlyDictionary<CommandSpec, RoutingPolicy> All => _policies;

    public RoutingPolicy this[CommandSpec spec] => _policies[spec];

    /// <summary>The policy for one call. A stream read without BLOCK needs no dedicated connection.</summary>
    public RoutingPolicy Of(CommandSpec spec, CommandArguments words)
    {
        var policy = _policies[spec];
        return policy == RoutingPolicy.Waiting && spec.Group == "stream"
            && MovableKeys.OfStreamRead(words, 0, out var blocks) > 0 && !blocks
            ? RoutingPolicy.ByKey
            : policy;
    }

    /// <summary>The command or subcommand; null if unknown or of wrong arity, which a node then reports.</summary>
    public CommandSpec? Find(CommandArguments words)
    {
        var spec = _table.Find(words[0]);
        if (spec is { Subcommands.Count: > 0 } && words.Count > 1)
        {
            spec = CommandTable.Find(spec, words[1]);
        }

        return spec?.AcceptsArity(words.Count) == true ? spec : null;
    }

    /// <summary>How the partial replies of a <see cref="RoutingPolicy.ByEachKey"/> command are merged.</summary>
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
