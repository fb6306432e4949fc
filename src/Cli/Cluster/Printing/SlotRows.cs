using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>A run of slots with one owner, which is null if they are unassigned.</summary>
internal sealed record SlotRow(SlotRange Range, MemberView? Owner);

/// <summary>The slot map in slot order, including gaps.</summary>
internal static class SlotRows
{
    public static IReadOnlyList<SlotRow> Of(ClusterView view) =>
    [
        .. view.Members.SelectMany(member => member.Ranges.Select(range => new SlotRow(range, member)))
            .Concat(view.FreeSlots.Select(range => new SlotRow(range, null))).OrderBy(row => row.Range.Start),
    ];
}
