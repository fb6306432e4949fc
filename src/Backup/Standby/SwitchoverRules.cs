using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

internal enum SwitchStep
{
    /// <summary>The active cluster stops taking writes.</summary>
    Seal,

    /// <summary>The standby gets the rest, and then the sealed cluster becomes its standby. Or the seal is
    /// lifted.</summary>
    HandOver,

    /// <summary>The standby becomes active. Nothing else can follow a hand-over.</summary>
    Activate,

    Done,

    /// <summary>The opposite switchover is unfinished.</summary>
    Reversed,

    /// <summary>The clusters are no pair, or both are active.</summary>
    Unrelated,
}

/// <summary>Decides the next step of a switchover from the two roles alone, so any run continues any other.
/// Pure.</summary>
/// <remarks>Each step is one change of one role, which Raft refuses if that role has changed since it was read. The
/// other role may be outdated. After a hand-over both are standbys, and the lower generation becomes active.</remarks>
internal static class SwitchoverRules
{
    public static SwitchStep Next(ClusterId fromId, ClusterRole from, ClusterId toId, ClusterRole to)
    {
        var isHandedOver = from.Kind == RoleKind.Standby && from.Peer == toId;
        if (to.Kind != RoleKind.Standby || to.Peer != fromId)
        {
            return isHandedOver && to.IsActive ? SwitchStep.Done
                : isHandedOver && to.Kind == RoleKind.Sealed ? SwitchStep.Reversed
                : SwitchStep.Unrelated;
        }

        return from.IsActive ? SwitchStep.Seal
            : from.Kind == RoleKind.Sealed && from.Peer == toId ? SwitchStep.HandOver
            : !isHandedOver ? SwitchStep.Unrelated
            : from.Generation > to.Generation ? SwitchStep.Activate
            : SwitchStep.Reversed;
    }

    public static ClusterRole Sealed(ClusterRole from, ClusterId toId) => from.Become(RoleKind.Sealed, toId);

    public static ClusterRole Unsealed(ClusterRole from) => from.Become(RoleKind.Active, from.Peer);

    public static ClusterRole HandedOver(ClusterRole from, ClusterRole to) =>
        from.Become(RoleKind.Standby, from.Peer) with { Generation = Math.Max(from.Generation, to.Generation) + 1 };

    /// <summary>The former source's role has the times of all that was handed over.</summary>
    public static ClusterRole Activated(ClusterRole from, ClusterRole to) => to.Become(RoleKind.Active, to.Peer) with
    {
        Generation = from.Generation + 1,
        Applied = from.Applied with { ClaimsMs = Math.Max(from.Applied.ClaimsMs, from.ClockMs) },
        ClockMs = Math.Max(from.ClockMs, to.ClockMs),
    };
}
