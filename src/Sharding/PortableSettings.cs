using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding;

/// <summary>The users and cluster settings that a backup carries to another cluster.</summary>
/// <remarks>
/// Settings that describe a cluster's shape stay behind: placement, the numbers of shards and replicas, the sharding
/// strategy, the lease and the feature level. The stored form is the byte 1, a count, and each key and value as text.
/// A user's value is its rules.
/// </remarks>
internal static class PortableSettings
{
    /// <summary>The cluster setting that names an unfinished restore.</summary>
    public const string RestoreKey = "restore";

    /// <summary>The cluster setting that names the cluster which this one was restored from.</summary>
    public const string OriginKey = "origin";

    public const string AckKey = "replication_ack";

    private const byte Format = 1;

    private static readonly HashSet<string> Keys =
    [
        ShardRules.ModeSetting, AckKey, PointSettings.ModeKey, "migration_rate", PlacementSettings.ReplaceAfter.Key,
        .. RangeSettings.All.Select(setting => setting.Key).Where(key => key.Split('_') is not [_, "shards" or "replicas"]),
    ];

    public static bool Contains(Setting setting) => UserSettings.IsUser(setting) || Keys.Contains(setting.Key);

    /// <summary>Whether a copy of a key counts only once it is synced.</summary>
    public static bool SyncsKeys(this Topology topology) => topology.SettingOf(AckKey) == "durable";

    public static List<Setting> Of(Topology topology) =>
    [
        .. topology.Settings.Where(Contains).Select(setting =>
            UserSettings.IsUser(setting) ? setting with { Value = UserSettings.RulesOf(setting.Value) } : setting),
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
}
