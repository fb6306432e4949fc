using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;

namespace Trefoil.Node.Assertions;

/// <summary>When the readings of a <see cref="ClockFile"/> do not follow the wall clock.</summary>
/// <param name="FloorMs">
/// Every reading is later than this Unix time. A promoted standby has writes of other clocks up to it.
/// </param>
/// <param name="IgnoresWall">
/// Whether the clock counts on from its bound, because the store takes no writes for a doubted time. It is told
/// whether a bound was stored before the start.
/// </param>
internal sealed record ClockRules(Func<long> FloorMs, Func<bool, bool> IgnoresWall)
{
    public static ClockRules Of(NodeContext node, ModelStore store) => new(
        FloorMs: () => node.Role.Current.ClockMs,
        IgnoresWall: hasBound => node.Status.Clock.WriteRefusal(store.Kind!.Value) is not null
            || (hasBound && node.Status.Clock.HasOnlyUpkeep(store)));
}
