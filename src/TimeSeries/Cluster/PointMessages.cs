using System.Runtime.InteropServices;
using Google.Protobuf;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>What an owner said to points.</summary>
/// <param name="Error">Why it has none of them; null: it has all but the refused ones.</param>
/// <param name="Stored">What its store said, if it has them.</param>
internal readonly record struct PointAnswer(ReplicationError? Error, WriteResult.Stored? Stored)
{
    /// <summary>Nothing is kept for it any more: it has them, or will never be able to read them. Clocks and settings that are wrong will be put right.</summary>
    public bool IsSettled => Error is null or ReplicationError.Serialization;

    /// <summary>The owner's map version after it had stored them, for the <see cref="WriteFence"/>.</summary>
    public ulong MapVersion { get; init; }

    /// <summary>The owner's schema index at that time.</summary>
    public ulong SchemaIndex { get; init; }

    /// <inheritdoc cref="WriteResult.Stored.LostTo"/>
    public ulong LostTo { get; init; }

    public static implicit operator PointAnswer(ReplicationError error) => new(error, null);
}

/// <summary>Points, and what a store says of them, as messages.</summary>
internal static class PointMessages
{
    /// <summary>Points as they are sent; they share their bytes with the batch.</summary>
    public static PointWrite Write(string database, string policy, ulong version, PointBatch batch) =>
        new() { Database = database, RetentionPolicy = policy, Version = version, Points = UnsafeByteOperations.UnsafeWrap(batch.Memory) };

    /// <summary>Replaces the points of a part by the <see cref="DenseGroups"/> that they stand for.</summary>
    public static PointWrite WithGroups(PointWrite write, BatchPart part, ReadOnlyMemory<byte> groups, bool keepsVersions)
    {
        var version = keepsVersions ? (ulong?)null : write.Version;
        write.Points = UnsafeByteOperations.UnsafeWrap(DenseGroups.Stamped(groups, part.Places, version));
        return write;
    }

    public static PointWrite Tagged(PointWrite write, WriteTag? tag)
    {
        write.Tag = tag is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(tag.Encode());
        return write;
    }

    /// <summary>
    /// Enters a stored write into the journal (<see cref="BarrierRound.Stored"/>), and completes its outcome.
    /// </summary>
    public static PointOutcome Journaled(PointWrite write, PointOutcome outcome, Func<WriteTag?, ulong?> journal)
    {
        if (outcome.Status != PointStatus.Stored)
        {
            return outcome;
        }

        // Owners that have refused different points have not stored the same write. Expired points are no loss.
        var tag = WriteTag.Decode(write.Tag.Span);
        if (tag is not null && outcome.Refusals.Any(refusal => refusal.Reason != (uint)RefusalKind.TooOld))
        {
            tag = tag with { Id = outcome.Refusals.Aggregate(tag.Id + outcome.Refused, (id, each) => (31 * id) + each.Point) };
        }

        if (journal(tag) is not { } version)
        {
            return new PointOutcome { Status = PointStatus.Misaddressed };
        }

        outcome.MapVersion = version;
        return outcome;
    }

    /// <summary>Lends a write's points to a batch, which marks the refused ones. False if they are malformed.</summary>
    public static bool TryLoad(PointWrite write, PointBatch batch)
    {
        var isLoaded = batch.TryBorrow(MemoryMarshal.AsMemory(write.Points.Memory));
        batch.HasAcceptedTypes = write.HasAcceptedTypes;
        return isLoaded;
    }

    public static VersionedPoints Read(PointWrite write) =>
        new(write.Database, write.RetentionPolicy, write.Version, write.Points.Memory);

    /// <summary>No result means that the bytes were malformed.</summary>
    public static PointOutcome Write(WriteResult? result)
    {
        switch (result)
        {
            case null:
                return new PointOutcome { Status = PointStatus.Malformed };
            case WriteResult.Stored stored:
                var outcome = new PointOutcome
                {
                    Written = (uint)stored.Written,
                    Refused = (uint)stored.Refused,
                    LostTo = stored.LostTo,
                };
                outcome.Refusals.Add(stored.Refusals.Select(refusal => new RefusedPoint { Point = (uint)refusal.Point, Reason = (uint)refusal.Kind, Error = refusal.Error }));
                return outcome;
            case WriteResult.NoDatabase:
                return new PointOutcome { Status = PointStatus.NoDatabase };
            case WriteResult.NoPolicy:
                return new PointOutcome { Status = PointStatus.NoPolicy };
            case WriteResult.Full or WriteResult.NoRoom:
                return new PointOutcome { Status = PointStatus.Busy };
            default:
                return new PointOutcome { Status = PointStatus.Stopping };
        }
    }

    public static PointAnswer Read(PointOutcome outcome) => outcome.Status switch
    {
        PointStatus.Stored => new PointAnswer(null, new WriteResult.Stored(
            (int)outcome.Written, (int)outcome.Refused, [.. outcome.Refusals.Select(refusal => new PointRefusal((int)refusal.Point, (RefusalKind)refusal.Reason, refusal.Error))]))
        {
            MapVersion = outcome.MapVersion,
            SchemaIndex = outcome.SchemaIndex,
            LostTo = outcome.LostTo,
        },
        PointStatus.Misaddressed => new ReplicationError.ReplicationFailed("another node has its address"),
        PointStatus.NoDatabase => new ReplicationError.ReplicationFailed("it does not know the database yet"),
        PointStatus.NoPolicy => new ReplicationError.ReplicationFailed("it does not know the retention policy yet"),
        PointStatus.Busy => new ReplicationError.ReplicationFailed("its write queue, its memory or its disk is full"),
        PointStatus.Stopping => new ReplicationError.ReplicationFailed("it is shutting down"),
        PointStatus.ClockAhead => new ReplicationError.ReplicationFailed("the clocks of the nodes are more than ten minutes apart"),
        _ => new ReplicationError.Serialization("it cannot read the points"),
    };

    /// <summary>The refusal of a call whose sender places points in another way; null if it does not.</summary>
    public static GrpcStatus? Mismatch(string sender, ShardPlacement? placement) =>
        PlacementCodec.Describe(placement) is var here && here == sender ? null : new GrpcStatus(
            GrpcCode.FailedPrecondition,
            $"the sender has {sender}, this node {here}: they must be the same on all nodes");

    /// <summary>Why a call brought nothing.</summary>
    public static ReplicationError Read(GrpcStatus status) => status.Code switch
    {
        GrpcCode.Unavailable or GrpcCode.DeadlineExceeded or GrpcCode.Cancelled => new ReplicationError.Network(status.Message),
        GrpcCode.FailedPrecondition or GrpcCode.Unauthenticated => new ReplicationError.Configuration(status.Message),
        GrpcCode.InvalidArgument => new ReplicationError.Serialization(status.Message),
        _ => new ReplicationError.ReplicationFailed(status.Message),
    };
}
