using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Sharding;

public sealed class PortableSettingsTests
{
    private static readonly Setting[] Shared =
    [
        new("config.import-mode", "3 yes"), new("config.maxmemory", "4 100"), new("config.timeout", "5 60"),
        new("migration_rate", "7"), new("notify_keyspace_events", "KEA"), new("replication_mode", "synchronous"),
    ];

    [Theory]
    [InlineData(5, "migration_rate replication_mode")]
    [InlineData(6, "migration_rate replication_mode config.maxmemory config.timeout notify_keyspace_events complete")]
    public void Keys_that_release_0_5_refuses_are_written_only_from_level_6(int level, string keys) =>
        Assert.Equal(keys, string.Join(' ', PortableSettings.Of(At(level, Shared)).Select(setting => setting.Key)));

    [Theory]
    [InlineData(5, "")]
    [InlineData(6, "config.timeout migration_rate notify_keyspace_events")]
    public void A_standby_resets_only_what_its_source_is_known_to_lack(int level, string keys) =>
        Assert.Equal(keys, string.Join(' ', PortableSettings.ToReset(At(6, Shared), PortableSettings.Of(At(level)))));

    [Fact]
    public void A_standby_passes_on_the_limit_that_it_holds_back() => Assert.Equal(
        "9 50",
        PortableSettings.Of(At(6, [.. Shared, new(PortableSettings.HeldMemoryKey, "9 50")]))
            .Single(setting => setting.Key == PortableSettings.MemoryKey).Value);

    [Fact]
    public void A_cluster_does_not_take_more_required_replicas_than_it_can_have() =>
        Assert.False(PortableSettings.Suits(At(6), new("config.min-replicas-to-write", "3 2")));

    private static Topology At(int level, params Setting[] settings) => Topology.Empty with
    {
        Settings =
        [
            new(FeatureLevel.Key, $"{level}"), new(PlacementSettings.Key, PlacementSettings.Auto),
            new(PlacementSettings.StandaloneKey, "true"), .. settings,
        ],
    };
}
