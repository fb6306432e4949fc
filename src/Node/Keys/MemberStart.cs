using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Keys;

/// <summary>What differs between the key members of a node.</summary>
/// <param name="Cluster">The cluster under the member's id.</param>
/// <param name="Keys">Its store, still empty.</param>
/// <param name="First">The topology that it starts with: it never begins an epoch that this one has.</param>
/// <param name="Port">The RESP port that it binds.</param>
/// <param name="Control">The control plane, through which it replicates; null in a static cluster.</param>
internal sealed record MemberStart(
    IClusterSource Cluster, Keyspace Keys, Topology First, int Port, ControlHosting? Control)
{
    /// <summary>By default closed until replication opens it.</summary>
    public ServingGate Gate { get; init; } = new();

    /// <summary>Its id if it is hosted; none for the node's own member.</summary>
    public NodeId Hosted { get; init; }

    /// <summary>For a hosted member, the server of the node's own member, whose settings it shares.</summary>
    public KeyValueServer? Host { get; init; }

    /// <summary>Above the session numbers of the members that this process has started before.</summary>
    public uint FirstNumber { get; init; }
}
