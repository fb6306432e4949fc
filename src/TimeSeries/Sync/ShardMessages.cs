using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>The questions and answers of a <see cref="ShardSession"/> as messages. What a peer sends need not make sense: whoever reads it looks.</summary>
internal static class ShardMessages
{
    public static GetDigestsRequest Write(ShardRequest.GetDigests request, NodeId asker, string placement)
    {
        var message = new GetDigestsRequest
        {
            Level = (uint)request.Level,
            Shard = (uint)request.Shard,
            StartNs = request.StartNs,
            Bits = (uint)request.Bits,
            From = request.From,
            Through = request.Through,
            Asker = UnsafeByteOperations.UnsafeWrap(Bytes(asker)),
            Addressee = ByteString.CopyFrom(request.Addressee.IsNone ? [] : Bytes(request.Addressee)),
            Placement = placement,
            UsesGroups = true,
        };
        if (request.LastNs is { } last)
        {
            message.LastNs = last;
        }

        return message;
    }

    /// <summary>Null if there is no such level.</summary>
    public static ShardRequest.GetDigests? Read(GetDigestsRequest request) => request.Level > (uint)DigestLevel.Series
        ? null
        : new ShardRequest.GetDigests((DigestLevel)request.Level, (int)request.Shard, request.StartNs,
            (int)request.Bits, request.From, request.Through)
        {
            LastNs = request.HasLastNs ? request.LastNs : null,
            Addressee = request.Addressee.Length == NodeId.Size ? NodeId.Read(request.Addressee.Span) : NodeId.None,
        };

    public static GetDigestsResponse Write(ShardAnswer.Digests answer) => new()
    {
        Keys = { answer.Parts.Select(part => part.Key) },
        Digests = { answer.Parts.Select(part => part.Digest) },
        IsAll = answer.IsAll,
        UsesGroups = true,
        Counts = { answer.Parts.TakeWhile(part => part.Count > 0).Select(part => (ulong)part.Count) },
    };

    /// <summary>Null if there are not as many keys as digests, or if the peer copies no groups.</summary>
    public static ShardAnswer.Digests? Read(GetDigestsResponse answer)
    {
        var parts = answer.Keys.Select((key, i) => new PartDigest(key, answer.Digests[i])
        {
            Count = i < answer.Counts.Count ? CountOf(answer.Counts[i]) : 0,
        });
        return answer.Keys.Count != answer.Digests.Count || !answer.UsesGroups ? null : new([.. parts], answer.IsAll);
    }

    public static GetGroupsRequest Write(ShardRequest.GetGroups request) => new()
    {
        Shard = (uint)request.Shard,
        FirstNs = request.FirstNs,
        LastNs = request.LastNs,
        Series = { request.Series },
        From = Write(request.From),
    };

    public static ShardRequest.GetGroups Read(GetGroupsRequest request) =>
        new((int)request.Shard, request.FirstNs, request.LastNs, [.. request.Series],
            Read(request.From) ?? GroupCursor.First);

    public static GetGroupsResponse Write(ShardAnswer.Groups answer) => new()
    {
        Writes = { answer.Batches.Select(Write) },
        Values = (ulong)answer.Values,
        Next = answer.Next is { } next ? Write(next) : null,
    };

    public static ShardAnswer.Groups Read(GetGroupsResponse answer) =>
        new([.. answer.Writes.Select(PointMessages.Read)], CountOf(answer.Values), Read(answer.Next));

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
            : new ShardAnswer.Stored((int)answer.Outcomes.Sum(outcome => (long)outcome.Refused))
            {
                AreExpired = answer.Outcomes.Where(outcome => outcome.Refused > 0).ToList() is [_, ..] refusing
                    && refusing.TrueForAll(RefusesOnlyExpired),
            };

    private static bool RefusesOnlyExpired(PointOutcome outcome) =>
        outcome.Refusals.Count > 0 && outcome.Refusals.All(refusal => refusal.Reason == (uint)RefusalKind.TooOld);

    private static GroupPlace Write(GroupCursor place) => new() { Series = place.Series, TimeNs = place.TimeNs };

    private static GroupCursor? Read(GroupPlace? place) =>
        place is null ? null : new GroupCursor(place.Series, place.TimeNs);

    /// <summary>Small enough to be added up.</summary>
    private static long CountOf(ulong values) => (long)Math.Min(values, 1ul << 44);

    private static byte[] Bytes(NodeId node)
    {
        var bytes = new byte[NodeId.Size];
        node.Write(bytes);
        return bytes;
    }
}
