using Trefoil.Rpc.Barriers;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Gather;

namespace Trefoil.TimeSeries.Service;

/// <summary>How a <see cref="TimeSeriesService"/> reaches the other nodes of its cluster, if there are any.</summary>
/// <param name="Barriers">Admit reads, and keep the journal of writes.</param>
/// <param name="Gatherer">Reads the other nodes' points.</param>
/// <param name="Schema">The nodes that must agree on databases, policies, types and deletions.</param>
internal sealed record PeerLinks(BarrierDriver Barriers, Gatherer Gatherer, SchemaPeers Schema);
