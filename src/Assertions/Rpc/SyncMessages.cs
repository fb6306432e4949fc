using Google.Protobuf;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Rpc;

/// <summary>The questions and answers of a <see cref="SyncSession"/> as messages. What a peer sends need not make sense: whoever reads it looks.</summary>
internal static class SyncMessages
{
    /// <summary>A member's id, or nothing for none.</summary>
    public static ByteString Write(NodeId node)
    {
        if (node.IsNone)
        {
            return ByteString.Empty;
        }

        var bytes = new byte[NodeId.Size];
        node.Write(bytes);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    public static SubtreeRequest Write(SyncRequest.GetSubtree request) => new()
    {
        RangeId = request.Set.Id,
        Generation = request.Set.Generation,
        Level = (uint)request.Level,
        Nodes = { request.Nodes.Select(node => (uint)node) },
        Beginner = Write(request.Beginner),
        BeginnerRecords = (ulong)request.BeginnerRecords,
        Addressee = Write(request.Addressee),
    };

    /// <summary>Null if a number is none that a node can have.</summary>
    public static SyncRequest.GetSubtree? Read(SubtreeRequest request) =>
        request.Level > DigestTree.Levels || request.Nodes.Any(node => node > ushort.MaxValue)
            ? null
            : new SyncRequest.GetSubtree(new SetName(request.RangeId, request.Generation), (int)request.Level, [.. request.Nodes.Select(node => (ushort)node)])
            {
                Beginner = request.Beginner.Length == NodeId.Size ? NodeId.Read(request.Beginner.Span) : NodeId.None,
                BeginnerRecords = (long)request.BeginnerRecords,
                Addressee = request.Addressee.Length == NodeId.Size ? NodeId.Read(request.Addressee.Span) : NodeId.None,
            };

    public static SubtreeResponse Write(SyncAnswer.Subtree answer) => new()
    {
        Root = UnsafeByteOperations.UnsafeWrap(answer.Root.ToArray()),
        RecordCount = (ulong)answer.Count,
        Nodes = { answer.Nodes.Select(sums => new SubtreeNode { Sums = { sums } }) },
    };

    /// <summary>Null if the root is none.</summary>
    public static SyncAnswer.Subtree? Read(SubtreeResponse answer) => answer.Root.Length != SetDigest.Size
        ? null
        : new SyncAnswer.Subtree(SetDigest.Read(answer.Root.Span), (long)answer.RecordCount, [.. answer.Nodes.Select(node => node.Sums.ToArray())]);

    /// <param name="request">Which records.</param>
    /// <param name="maxPages">How many messages the answer may have; 0: as many as it takes.</param>
    public static FetchRecordsRequest Write(SyncRequest.FetchRecords request, uint maxPages) => new()
    {
        RangeId = request.Set.Id,
        Generation = request.Set.Generation,
        Leaves = { request.Records.Select(record => (uint)record.Leaf) },
        Digests = { request.Records.Select(record => record.Digest) },
        MaxPages = maxPages,
    };

    /// <summary>Null if there are not as many leaves as digests, or a number is none that a leaf can have.</summary>
    public static SyncRequest.FetchRecords? Read(FetchRecordsRequest request) =>
        request.Leaves.Count != request.Digests.Count || request.Leaves.Any(leaf => leaf > ushort.MaxValue)
            ? null
            : new SyncRequest.FetchRecords(
                new SetName(request.RangeId, request.Generation),
                [.. request.Leaves.Zip(request.Digests, (leaf, digest) => new ListedRecord((ushort)leaf, digest))]);

    public static FetchRecordsResponse Write(SyncAnswer.Fetched answer) => new()
    {
        Looked = (uint)answer.Looked,
        Records = { answer.Records.Select(UnsafeByteOperations.UnsafeWrap) },
    };

    public static SyncAnswer.Fetched Read(FetchRecordsResponse answer) =>
        new((int)Math.Min(answer.Looked, int.MaxValue), [.. answer.Records.Select(record => record.Memory)]);

    public static ScanRecordsRequest Write(SyncRequest.ScanRecords request) => new()
    {
        RangeId = request.Set.Id,
        Generation = request.Set.Generation,
        From = UnsafeByteOperations.UnsafeWrap(request.From),
    };

    public static SyncRequest.ScanRecords Read(ScanRecordsRequest request) =>
        new(new SetName(request.RangeId, request.Generation), request.From.Memory);

    public static ScanRecordsResponse Write(SyncAnswer.Scanned answer) => new()
    {
        Records = { answer.Records.Select(UnsafeByteOperations.UnsafeWrap) },
        Next = UnsafeByteOperations.UnsafeWrap(answer.Next),
    };

    public static SyncAnswer.Scanned Read(ScanRecordsResponse answer) =>
        new([.. answer.Records.Select(record => record.Memory)], answer.Next.Memory);
}
