using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding;

/// <summary>The users and cluster settings that a backup carries to another cluster.</summary>
/// <remarks>
/// Settings that describe a cluster's shape stay behind: placement, the numbers of shards and replicas, the sharding
/// strategy, the lease and the feature level. The stored form is the byte 1, a count, and each key and value as text.
/// A user's value is its rules. What CONFIG SET shares goes along from <see cref="Level"/> on, because a standby of
/// release 0.5.0 refuses a record with a key that it does not know.
/// </remarks>
internal static class PortableSettings
{
    /// <summary>The cluster setting that names an unfinished restore.</summary>
    public const string RestoreKey = "restore";

    /// <summary>The cluster setting that names the cluster which this one was restored from.</summary>
    public const string OriginKey = "origin";

    public const string AckKey = "replication_ack";

    /// <summary>The feature level from which shared settings are portable, and a restore mark closes its models.</summary>
    public const int Level = 6;

    /// <summary>Begins the key of a parameter that a standalone cluster shares. Its value is a version, a space and the
    /// parameter's value.</summary>
    public const string SharedPrefix = "config.";

    public const string EventsKey = "notify_keyspace_events";

    public const string MemoryKey = SharedPrefix + "maxmemory";

    /// <summary>The source's <see cref="MemoryKey"/>, while a standby holds it back.</summary>
    public const string HeldMemoryKey = "source_maxmemory";

    /// <summary>Is no setting: it says that the list has all portable settings, so that others were reset.</summary>
    private const string CompleteKey = "complete";

    /// <summary>The state of one import. Elsewhere it would suspend expiry for good.</summary>
    private const string ImportKey = SharedPrefix + "import-mode";

    private const string MinReplicasKey = SharedPrefix + "min-replicas-to-write";

    private const byte Format = 1;

    private static readonly HashSet<string> Keys =
    [
        ShardRules.ModeSetting, AckKey, PointSettings.ModeKey, "migration_rate", PlacementSettings.ReplaceAfter.Key,
        .. RangeSettings.All.Select(setting => setting.Key).Where(key => key.Split('_') is not [_, "shards" or "replicas"]),
    ];

    public static bool Contains(Setting setting) =>
        UserSettings.IsUser(setting) || Keys.Contains(setting.Key) || IsShared(setting) || setting.Key == CompleteKey;

    /// <summary>Whether a copy of a key counts only once it is synced.</summary>
    public static bool SyncsKeys(this Topology topology) => topology.SettingOf(AckKey) == "durable";

    public static List<Setting> Of(Topology topology) =>
    [
        .. topology.Settings.Where(setting => UserSettings.IsUser(setting) || Keys.Contains(setting.Key)).Select(setting =>
            UserSettings.IsUser(setting) ? setting with { Value = UserSettings.RulesOf(setting.Value) } : setting),
        .. FeatureLevel.Of(topology) >= Level ? SharedIn(topology).Append(new(CompleteKey, "1")) : [],
    ];

    /// <summary>Whether a cluster should store this setting of another one.</summary>
    public static bool Suits(Topology topology, Setting setting) =>
        setting.Key != CompleteKey && !Weakens(topology, setting) && !NeedsMoreNodes(topology, setting);

    /// <summary>The keys that a standby has and its source lacks. Its modes of acknowledgement and its limit of memory
    /// stay, because a reset could lose data.</summary>
    public static List<string> ToReset(Topology standby, IReadOnlyList<Setting> source) =>
        !source.Any(setting => setting.Key == CompleteKey) ? [] :
        [
            .. standby.Settings.Where(setting => Keys.Contains(setting.Key) || IsShared(setting))
                .Select(setting => setting.Key).Except(source.Select(setting => setting.Key))
                .Except([ShardRules.ModeSetting, PointSettings.ModeKey, AckKey, MemoryKey]),
        ];

    /// <summary>Whether the setting would make the cluster acknowledge writes sooner than it does.</summary>
    /// <remarks>A single node is asynchronous, and its backup must not make a cluster of three so.</remarks>
    public static bool Weakens(Topology topology, Setting setting) => setting.Key switch
    {
        ShardRules.ModeSetting => ShardRules.Parse(setting.Value) < topology.WantedMode,
        PointSettings.ModeKey => ShardRules.Parse(setting.Value) < PointSettings.ModeOf(topology),
        AckKey => setting.Value != "durable",
        _ => false,
    };

    public static byte[] Encode(IReadOnlyList<Setting> settings)
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.Varint((ulong)settings.Count);
        foreach (var (key, value) in settings)
        {
            writer.Text(key);
            writer.Text(value);
        }

        return writer.ToArray();
    }

    /// <summary>Null if the bytes are malformed.</summary>
    public static List<Setting>? Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        List<Setting> settings = [];
        var isKnown = reader.Byte() == Format;
        for (var left = isKnown ? reader.Count(Topology.MaxSettings) : 0; left > 0; left--)
        {
            settings.Add(new(reader.Text(TopologyCodec.MaxKeyBytes), reader.Text(TopologyCodec.MaxValueBytes)));
        }

        return isKnown && reader.Ended ? settings : null;
    }

    private static bool IsShared(Setting setting) => setting.Key == EventsKey
        || (setting.Key.StartsWith(SharedPrefix, StringComparison.Ordinal) && setting.Key != ImportKey);

    /// <summary>A cluster that has become sharded still stores its old parameters, but CONFIG SET no longer changes them.
    /// A standby passes on the limit that it holds back.</summary>
    private static IEnumerable<Setting> SharedIn(Topology topology)
    {
        var shared = topology.Settings.Where(IsShared)
            .Where(setting => setting.Key == EventsKey || topology.IsStandalone());
        return topology.SettingOf(HeldMemoryKey) is { } held
            ? shared.Where(setting => setting.Key != MemoryKey).Append(new(MemoryKey, held))
            : shared;
    }

    /// <summary>Whether the setting asks for more replicas than the cluster can have, and so would stop all writes.</summary>
    private static bool NeedsMoreNodes(Topology topology, Setting setting) => setting.Key == MinReplicasKey
        && int.TryParse(setting.Value.Split(' ')[^1], CultureInfo.InvariantCulture, out var replicas)
        && replicas >= topology.Machines.Count;
}
