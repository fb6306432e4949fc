using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding.Ranges;

/// <summary>What the cluster's settings say of the ranges of one kind.</summary>
/// <param name="Shards">Shards of a cluster that defines its ranges now: 1..1024. Later it changes nothing.</param>
/// <param name="Replicas">Owners of each range, 1..16; null: three, or all members that keep such ranges if there are fewer.</param>
/// <param name="ReplaceAfter">How long an owner may be dead before another takes its place.</param>
/// <param name="Moves">Ranges that get new owners at a time.</param>
/// <param name="SplitBytes">A larger range is split.</param>
/// <param name="MergeBytes">Two neighbours that are smaller together become one.</param>
/// <param name="CoolDown">How long a range stays as it is before it is merged.</param>
internal sealed record RangeSettings(
    int Shards, int? Replicas, TimeSpan ReplaceAfter, int Moves, long SplitBytes, long MergeBytes, TimeSpan CoolDown)
{
    /// <summary>The owners that a range has unless somebody asks for another number.</summary>
    public const int UsualReplicas = 3;

    /// <summary>The owners of each range, if there are enough members.</summary>
    public int WantedOwners => Replicas ?? UsualReplicas;

    private static readonly RangeSetting[] OfAssertions =
    [
        new("assertion_shards", 1, MetaRange.MaxShards, 16, "Number of assertion shards. Fixed once the shards exist."),
        new("assertion_replicas", 0, RangeDescriptor.MaxOwners, 0, "Copies of each assertion (0 = three, or all nodes if there are fewer)."),
        new("assertion_replace_after", 1, 1_000_000, 300, "Seconds before a dead owner of an assertion range is replaced."),
        new("assertion_moves", 1, MetaRange.MaxRanges, 16, "Maximum assertion ranges that move at once."),
        new("assertion_split_size", 1, int.MaxValue, 64 << 20, "Bytes above which an assertion range is split."),
        new("assertion_merge_size", 0, int.MaxValue, 20 << 20, "Bytes below which two adjacent assertion ranges are merged."),
        new("assertion_cool_down", 0, 1_000_000, 600, "Seconds that an assertion range must be unchanged before a merge."),
    ];

    /// <summary>In the order of the others; shards of time series are neither split nor merged.</summary>
    private static readonly RangeSetting[] OfTimeSeries =
    [
        new("timeseries_shards", 1, MetaRange.MaxShards, 16,
            "Number of time-series shards (64 if founded with --shards). Fixed once the shards exist."),
        new("timeseries_replicas", 0, RangeDescriptor.MaxOwners, 0, "Copies of each point (0 = three, or all nodes if there are fewer)."),
        new("timeseries_replace_after", 1, 1_000_000, 300, "Seconds before a dead owner of a time-series shard is replaced."),
        new("timeseries_moves", 1, MetaRange.MaxShards, 16, "Maximum time-series shards that move at once."),
    ];

    /// <summary>Every setting, with what may be set: names once published stay.</summary>
    public static IReadOnlyList<RangeSetting> All { get; } = [.. OfAssertions, .. OfTimeSeries];

    /// <summary>What holds in this cluster: settings that nobody made have their defaults.</summary>
    public static RangeSettings Of(Topology topology, RangeKind kind = RangeKind.Assertions)
    {
        int[] values = [.. (kind == RangeKind.Assertions ? OfAssertions : OfTimeSeries).Select(setting => setting.In(topology))];
        var (split, merge, coolDown) = kind == RangeKind.Assertions ? (values[4], values[5], values[6]) : (long.MaxValue, 0, 0);
        return new RangeSettings(
            values[0], values[1] == 0 ? null : values[1], TimeSpan.FromSeconds(values[2]), values[3], split, merge, TimeSpan.FromSeconds(coolDown));
    }

    /// <summary>
    /// Whether a range lacks an owner, and a member stays. It then keeps a stray copy, which it will need.
    /// </summary>
    public static bool MayGoTo(Topology topology, RangeKind kind, RangeDescriptor range, NodeId member) =>
        range.Owners.Count < Of(topology, kind).WantedOwners
        && topology.Find(member) is not null && !topology.IsDraining(member) && !topology.IsLeaving(member);

    /// <summary>The setting that says how many shards there are to be.</summary>
    public static string ShardsKey(RangeKind kind) => (kind == RangeKind.Assertions ? OfAssertions : OfTimeSeries)[0].Key;

    /// <summary>Why a setting may not have this value; null when it may, or is none of these.</summary>
    internal static string? Problem(string key, string value) =>
        value.Length > 0 && All.FirstOrDefault(setting => setting.Key == key) is { } known && known.Parse(value) is null
            ? string.Create(CultureInfo.InvariantCulture, $"ERR {key} must be a whole number from {known.Min} to {known.Max}")
            : null;
}

/// <summary>One setting about ranges: a whole number.</summary>
/// <param name="Key">Its name among the cluster's settings.</param>
/// <param name="Min">The least that may be set.</param>
/// <param name="Max">The most that may be set.</param>
/// <param name="Default">What holds when nobody has set it.</param>
/// <param name="Summary">For help texts.</param>
internal sealed record RangeSetting(string Key, int Min, int Max, int Default, string Summary)
{
    /// <summary>The value that holds in a cluster.</summary>
    public int In(Topology topology)
    {
        return topology.SettingOf(Key) is { } text && Parse(text) is { } value ? value : Default;
    }

    internal int? Parse(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value >= Min && value <= Max ? value : null;
}
