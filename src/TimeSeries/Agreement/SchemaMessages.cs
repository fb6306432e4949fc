using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>Records that all nodes agree on, and comparisons of them, as messages. What a peer sends need not make sense: whoever reads it looks.</summary>
internal static class SchemaMessages
{
    /// <summary>A message ends with the record that brings it here: with that it stays below what gRPC takes.</summary>
    public const int PageBytes = 2 << 20;

    public static ByteString Write(SchemaRecord record)
    {
        var writer = new ByteWriter();
        SchemaCodec.Write(writer, record);
        return UnsafeByteOperations.UnsafeWrap(writer.WrittenMemory);
    }

    /// <summary>Records in as many messages as they need.</summary>
    public static IEnumerable<MergeSchemaRequest> Write(IReadOnlyList<SchemaRecord> records)
    {
        for (var next = 0; next < records.Count;)
        {
            var request = new MergeSchemaRequest();
            for (var bytes = 0; next < records.Count && bytes < PageBytes; next++)
            {
                request.Records.Add(Write(records[next]));
                bytes += request.Records[^1].Length;
            }

            yield return request;
        }
    }

    public static GetSchemaDigestsRequest Write(SyncRequest.GetSubtree request) => new() { Level = (uint)request.Level, Nodes = { request.Nodes.Select(node => (uint)node) } };

    /// <summary>Null if a number is none that a node can have.</summary>
    public static SyncRequest.GetSubtree? Read(GetSchemaDigestsRequest request) => request.Level > DigestTree.Levels || request.Nodes.Any(node => node > ushort.MaxValue)
        ? null
        : new SyncRequest.GetSubtree(default, (int)request.Level, [.. request.Nodes.Select(node => (ushort)node)]);

    public static GetSchemaDigestsResponse Write(SyncAnswer.Subtree answer) => new()
    {
        Root = UnsafeByteOperations.UnsafeWrap(answer.Root.ToArray()),
        RecordCount = (ulong)answer.Count,
        Nodes = { answer.Nodes.Select(sums => new SchemaNode { Sums = { sums } }) },
    };

    /// <summary>Null if the root is none.</summary>
    public static SyncAnswer.Subtree? Read(GetSchemaDigestsResponse answer) => answer.Root.Length != SetDigest.Size
        ? null
        : new SyncAnswer.Subtree(SetDigest.Read(answer.Root.Span), (long)answer.RecordCount, [.. answer.Nodes.Select(node => node.Sums.ToArray())]);

    public static GetSchemaRequest Write(SyncRequest.FetchRecords request) =>
        new() { Leaves = { request.Records.Select(record => (uint)record.Leaf) }, Digests = { request.Records.Select(record => record.Digest) } };

    /// <summary>Null if there are not as many leaves as digests, or a number is none that a leaf can have.</summary>
    public static SyncRequest.FetchRecords? Read(GetSchemaRequest request) => request.Leaves.Count != request.Digests.Count || request.Leaves.Any(leaf => leaf > ushort.MaxValue)
        ? null
        : new SyncRequest.FetchRecords(default, [.. request.Leaves.Zip(request.Digests, (leaf, digest) => new ListedRecord((ushort)leaf, digest))]);

    public static GetSchemaResponse Write(SyncAnswer.Fetched answer) => new() { Looked = (uint)answer.Looked, Records = { answer.Records.Select(UnsafeByteOperations.UnsafeWrap) } };

    public static SyncAnswer.Fetched Read(GetSchemaResponse answer) =>
        new((int)Math.Min(answer.Looked, int.MaxValue), [.. answer.Records.Select(record => record.Memory)]);
}
