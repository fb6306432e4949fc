using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The last election that had too few witnesses, so that acknowledged writes may be lost. A cluster setting.</summary>
/// <param name="Shard">Which shard elected.</param>
/// <param name="Epoch">The election's epoch.</param>
/// <param name="TimeMs">When, in milliseconds since 1970.</param>
internal sealed record PossibleLoss(NodeId Shard, ulong Epoch, long TimeMs)
{
    public const string Key = "writes_may_be_lost";

    /// <summary>How long INFO and the cluster check report it: a day.</summary>
    public const long ShownForMs = 24 * 3600 * 1000;

    public static PossibleLoss? In(Topology topology) =>
        topology.SettingOf(Key)?.Split(' ') is [var shard, var epoch, var time] && NodeId.TryParse(shard, out var id)
        && ulong.TryParse(epoch, CultureInfo.InvariantCulture, out var number)
        && long.TryParse(time, CultureInfo.InvariantCulture, out var ms)
            ? new(id, number, ms)
            : null;

    /// <summary>Whether the shard's present epoch began with such an election.</summary>
    public static bool Affects(Topology topology, ShardRecord shard) =>
        In(topology) is { } loss && loss.Shard == shard.Id && loss.Epoch == shard.Epoch;

    public TopologyCommand Command(RequestId request) => new TopologyCommand.SetSetting(
        request, Key, string.Create(CultureInfo.InvariantCulture, $"{Shard} {Epoch} {TimeMs}"));
}
