using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Unit.Assertions;

/// <summary>A healthy member.</summary>
/// <param name="level">The feature level; null for the newest.</param>
/// <param name="closed">Why clients cannot read; null if they can.</param>
internal sealed class FakeClaimHost(Func<int>? level = null, string? closed = null) : IClaimHost
{
    public int Level => level?.Invoke() ?? FeatureLevel.Newest;

    public string? NotJoined => null;

    public RoleGate Role { get; } = new(writeRefusal: () => null, readRefusal: () => closed);

    public DiskGate Disk { get; } = new();

    public WorkingMemory Memory { get; init; } = WorkingMemory.Unlimited();

    public bool DiskHangs => false;

    public TimeSpan AwakeFor => TimeSpan.Zero;

    public string? ClockDoubt => null;

    public long SourceThroughMs => 0;

    public bool LacksRoom(NodeId node) => false;
}
