using Google.Protobuf;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Nodes;

/// <summary>The payload of a call between owners, in bytes. The simulator passes these calls without encoding them.</summary>
internal static class SyncSizes
{
    public static long Of(object? message) => message switch
    {
        SyncRequest.StoreRecords store => store.Records.Sum(record => record.Length),
        SyncRequest.FetchRecords fetch => fetch.Records.Count * (sizeof(ushort) + sizeof(ulong)),
        SyncAnswer.Fetched fetched => fetched.Records.Sum(record => record.Length),
        SyncAnswer.Scanned scanned => scanned.Records.Sum(record => record.Length),
        SyncAnswer.Subtree subtree => subtree.Nodes.Sum(sums => sums.Length * sizeof(ulong)),
        ShardRequest.StorePoints store => store.Points.Sum(batch => batch.Points.Length),
        ShardAnswer.Groups groups => groups.Batches.Sum(batch => batch.Points.Length),
        IMessage encoded => encoded.CalculateSize(),
        _ => 0,
    };
}
