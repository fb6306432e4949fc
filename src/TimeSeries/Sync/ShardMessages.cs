using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>The questions and answers of a <see cref="ShardSession"/> as messages. What a peer sends need not make sense: whoever reads it looks.</summary>
internal static class ShardMessages
{
    public static GetDigestsRequest Write(ShardRequest.GetDigests request, NodeId asker, string placement) => new()
    {
        Level = (uint)request.Level,
        Shard = (uint)request.Shard,
        StartNs = request.StartNs,
        Bits = (uint)request.Bits,
        From = request.From,
        Through = request.Through,
        Asker = UnsafeByteOperations.UnsafeWrap(Bytes(asker)),
        Placement = placement,
    };

    /// <summary>Null if there is no such level.</summary>
    public static ShardRequest.GetDigests? Read(GetDigestsRequest request) => request.Level > (uint)DigestLevel.Series
        ? null
        : new ShardRequest.GetDigests((DigestLevel)request.Level, (int)request.Shard, request.StartNs, (int)request.Bits, request.From, request.Through);

    public static GetDigestsResponse Write(ShardAnswer.Digests answer) => new()
    {
        Keys = { answer.Parts.Select(part => part.Key) },
        Digests = { answer.Parts.Select(part => part.Digest) },
        IsAll = answer.IsAll,
    };

    /// <summary>Null if there are not as many keys as digests.</summary>
    public static ShardAnswer.Digests? Read(GetDigestsResponse answer) => answer.Keys.Count != answer.Digests.Count
        ? null
        : new ShardAnswer.Digests([.. answer.Keys.Zip(answer.Digests, (key, digest) => new PartDigest(key, digest))], answer.IsAll);

    public static GetPointsRequest Write(ShardRequest.GetPoints request) => new()
    {
        Shard = (uint)request.Shard,
        StartNs = request.StartNs,
        Bits = (uint)request.Bits,
        Series = { request.Series },
        FromNs = request.FromNs,
    };

    public static ShardRequest.GetPoints Read(GetPointsRequest request) => new((int)request.Shard, request.StartNs, (int)request.Bits, [.. request.Series], request.FromNs);

    public static GetPointsResponse Write(ShardAnswer.Points answer) => new()
    {
        Writes = { answer.Batches.Select(Write) },
        Looked = (uint)answer.Looked,
        NextNs = answer.NextNs,
    };

    public static ShardAnswer.Points Read(GetPointsResponse answer) => new(
        [.. answer.Writes.Select(write => new VersionedPoints(write.Database, write.RetentionPolicy, write.Version, write.Points.Memory))], (int)answer.Looked, answer.NextNs);

    public static PointWrite Write(VersionedPoints batch) => new()
    {
        Database = batch.Database,
        RetentionPolicy = batch.Policy,
        Version = batch.Version,
        Points = UnsafeByteOperations.UnsafeWrap(batch.Points),
    };

    public static StorePointsRequest Write(ShardRequest.StorePoints request, string placement) => new()
    {
        Writes = { request.Points.Select(Write) },
        Placement = placement,
    };

    /// <summary>A batch that was refused as a whole ends the session: what it needs may be there later.</summary>
    public static ShardAnswer Read(StorePointsResponse answer) =>
        answer.Outcomes.FirstOrDefault(outcome => outcome.Status != PointStatus.Stored) is { } failed
            ? new ShardAnswer.Refused($"points cannot be stored now: {failed.Status}")
            : new ShardAnswer.Stored((int)answer.Outcomes.Sum(outcome => (long)outcome.Refused));

    private static byte[] Bytes(NodeId node)
    {
        var bytes = new byte[NodeId.Size];
        node.Write(bytes);
        return bytes;
    }
}
