using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Unit.TimeSeries;

/// <summary>A healthy node at the newest feature level, which has all of the schema.</summary>
internal sealed class FakePointHost : IPointHost, IStoreHost, ISchemaCheck
{
    public ShardRouter Shards => OneNode.Lone;

    public WorkingMemory Memory { get; init; } = WorkingMemory.Unlimited();

    public Task Serving { get; set; } = Task.CompletedTask;

    public RoleGate Role { get; } = new(writeRefusal: () => null, readRefusal: () => null);

    public PortStatus Port => new(NotJoined: () => null, Unready: () => [], Role, new DiskGate());

    public bool IsClockDoubted => false;

    public string? QuorumClockRefusal => null;

    public long RetentionMs => long.MaxValue;

    public bool ReportsRivals => true;

    public bool MayInlineVersions { get; set; } = true;

    public long CatalogLimit { get; set; } = long.MaxValue;

    public long MemtableLimit { get; set; } = long.MaxValue;

    public MemoryShare Memtables { get; } = new(long.MaxValue);

    public void CountMemtable(long bytes) => Memtables.Take(bytes);

    public bool HasPeers => true;

    public bool MayMigrate { get; set; } = true;

    public bool IsReclaiming { get; set; }

    public string? ClockRefusal() => null;

    public void NeedShards()
    {
    }

    public bool IsUp(NodeId node) => true;

    public bool LacksRoom(NodeId node) => false;

    public Task<bool>? Confirm(bool isStrict) => null;

    public Task<(bool HasMajority, bool NeedsMajority)> CatchUpAsync() => Task.FromResult((true, false));

    public Task<bool> RefreshAsync() => Task.FromResult(true);
}
