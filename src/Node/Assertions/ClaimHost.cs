using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.Assertions;

/// <summary>A node as its claims see it.</summary>
internal sealed class ClaimHost(NodeContext context) : IClaimHost
{
    public int Level => context.Level;

    public string? NotJoined => context.Status.Refusal ?? context.Status.LostClaims;

    public RoleGate Role => context.Role.Claims;

    public DiskGate Disk => context.Status.Requests;

    public WorkingMemory Memory => context.Memory;

    public bool DiskHangs => context.Status.Disk.Stall is not null;

    public TimeSpan AwakeFor => context.Status.Pauses.AwakeFor;

    public string? ClockDoubt => context.Status.Clock.WriteRefusal(RangeKind.Assertions);

    public long SourceThroughMs => context.Role.Current.Applied.ClaimsMs;

    public bool LacksRoom(NodeId node) => context.Status.Room.LacksRoom(node);
}
