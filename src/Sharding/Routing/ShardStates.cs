using System.Globalization;

namespace Trefoil.Sharding.Routing;

/// <summary>The shards that an operator has set ReadOnly or Offline. Immutable.</summary>
/// <remarks>As text: <c>readonly:0-3,7 offline:5</c>, which is empty if all shards are active.</remarks>
internal sealed class ShardStates
{
    /// <summary>The cluster setting, and the field of INFO, which is left out if it is empty.</summary>
    public const string Key = "timeseries_shard_states";

    public const string Form = "states with their shards, such as 'readonly:0-3,7 offline:5'";

    /// <summary>
    /// Begins a value that changes only the shards that it names, so that concurrent changes all count.
    /// </summary>
    public const char Change = '+';

    private readonly SortedDictionary<int, ShardState> _states;

    private ShardStates(SortedDictionary<int, ShardState> states) => _states = states;

    public static ShardStates None { get; } = new([]);

    /// <summary>The highest shard that is not active; -1 if there is none.</summary>
    public int Last => _states.Keys.LastOrDefault(-1);

    /// <summary>Null unless the shard was set ReadOnly or Offline.</summary>
    public ShardState? this[int shard] => _states.TryGetValue(shard, out var state) ? state : null;

    public static ShardStates Of(Topology topology) => Parse(topology.SettingOf(Key) ?? "") ?? None;

    /// <summary>Null if the text is malformed. Of two states for one shard, the later counts.</summary>
    public static ShardStates? Parse(string text) => Parse(text.TrimStart(Change), None);

    /// <summary>A command that changes some shards, as one that sets all. Any other command stays as it is.</summary>
    public static TopologyCommand.SetSetting Resolve(Topology topology, TopologyCommand.SetSetting set) =>
        set is { Key: Key, Value: [Change, .. var change] }
        && FeatureLevel.Of(topology) >= FeatureLevel.ShardStateChanges
            ? set with { Value = $"{Parse(change, Of(topology)) ?? Of(topology)}" }
            : set;

    private static ShardStates? Parse(string text, ShardStates states)
    {
        foreach (var (index, word) in text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Index())
        {
            if (index == 3 || word.Split(':') is not [var name, var list] || ParseState(name) is not { } state
                || ParseShards(list) is not { } shards)
            {
                return null;
            }

            states = states.With(shards, state);
        }

        return states;
    }

    /// <summary>A state that an operator can set, in any case.</summary>
    public static ShardState? ParseState(string name) => name.ToUpperInvariant() switch
    {
        "ACTIVE" => ShardState.Active,
        "READONLY" or "READ-ONLY" or "READ_ONLY" => ShardState.ReadOnly,
        "OFFLINE" => ShardState.Offline,
        _ => null,
    };

    /// <summary>Reads <c>0-3,7</c>; null if it is malformed, or longer than a list of all shards.</summary>
    public static List<int>? ParseShards(string list)
    {
        var shards = new List<int>();
        foreach (var ends in list.Split(',', StringSplitOptions.TrimEntries).Select(run => run.Split('-')))
        {
            if (ends.Length > 2 || Number(ends[0]) is not { } first || Number(ends[^1]) is not { } last || last < first
                || shards.Count + last - first >= ClusterFile.MaxShards)
            {
                return null;
            }

            shards.AddRange(Enumerable.Range(first, last - first + 1));
        }

        return shards;

        static int? Number(string text) =>
            ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>The shards in a state, ascending.</summary>
    public List<int> In(ShardState state) => [.. _states.Where(pair => pair.Value == state).Select(pair => pair.Key)];

    public ShardStates With(IEnumerable<int> shards, ShardState state)
    {
        var states = new SortedDictionary<int, ShardState>(_states);
        foreach (var shard in shards)
        {
            states.Remove(shard);
            if (state != ShardState.Active)
            {
                states.Add(shard, state);
            }
        }

        return new(states);
    }

    public override string ToString() => string.Join(' ',
        from state in new[] { ShardState.ReadOnly, ShardState.Offline }
        let shards = Numbers.Runs(In(state)).Replace(" ", "", StringComparison.Ordinal)
        where shards.Length > 0
        select $"{state.ToString().ToLowerInvariant()}:{shards}");
}
