using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc.Barriers.Messages;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Rpc.Barriers;

/// <summary>The calls and messages of <c>barriers.proto</c>. Reading a malformed message gives null.</summary>
internal static class BarrierCodec
{
    private const string Service = "trefoil.barriers.v1.Barriers";
    private const uint LongestWaitMs = 60_000;

    public static readonly RpcMethod<PollRequest, PollResponse> Poll = new(Service, "Poll", RpcRight.Peer);
    public static readonly RpcMethod<PassRequest, PassResponse> Pass = new(Service, "Pass", RpcRight.Peer);

    public static PollRequest Write(RangeKind model, JournalPoll poll) => new()
    {
        Model = (uint)model,
        From = Write(poll.From),
        Epoch = poll.Epoch,
        Position = poll.Position,
        Version = poll.Version,
    };

    public static JournalPoll? Read(PollRequest poll) => poll.From.Length == NodeId.Size
        ? new(NodeId.Read(poll.From.Span), poll.Epoch, poll.Position, poll.Version)
        : null;

    public static PollResponse Write(JournalPage page)
    {
        Span<byte> cluster = stackalloc byte[ClusterId.Size];
        page.Cluster.Write(cluster);
        return new()
        {
            Node = Write(page.Node),
            Cluster = ByteString.CopyFrom(cluster),
            Version = page.Version,
            Epoch = page.Epoch,
            Start = page.Start,
            Ids = { page.Ids },
            SyncedEarlier = { Write(page.SyncedEarlier) },
            SchemaIndex = page.SchemaIndex,
        };
    }

    public static JournalPage? Read(PollResponse page)
    {
        if (page.Node.Length != NodeId.Size || page.Cluster.Length != ClusterId.Size || page.Start > long.MaxValue)
        {
            return null;
        }

        var (node, cluster) = (NodeId.Read(page.Node.Span), ClusterId.Read(page.Cluster.Span));
        return new(node, cluster, page.Version, page.Epoch, page.Start, page.Ids)
        {
            SyncedEarlier = Read(page.SyncedEarlier),
            SchemaIndex = page.SchemaIndex,
        };
    }

    public static PassRequest Write(RangeKind model, BarrierRequest request) => new()
    {
        Model = (uint)model,
        Owner = Write(request.Owner),
        Ranges = { Write(request.Ranges) },
        WithinMs = (uint)request.Within.TotalMilliseconds,
    };

    public static BarrierRequest? Read(PassRequest request)
    {
        var within = TimeSpan.FromMilliseconds(Math.Min(request.WithinMs, LongestWaitMs));
        return request.Owner.Length == NodeId.Size
            ? new(NodeId.Read(request.Owner.Span), Read(request.Ranges), within)
            : null;
    }

    public static PassResponse Write(BarrierResult result) =>
        new() { Passed = { Write(result.Passed) }, IsFinal = result.IsFinal, IsReturning = result.IsReturning };

    public static BarrierResult Read(PassResponse result) =>
        new(Read(result.Passed), result.IsFinal, result.IsReturning);

    private static IEnumerable<RangeGeneration> Write(IEnumerable<RangeVersion> ranges) =>
        ranges.Select(range => new RangeGeneration { Id = range.Id, Generation = range.Generation });

    private static List<RangeVersion> Read(IEnumerable<RangeGeneration> ranges) =>
        [.. ranges.Select(range => new RangeVersion(range.Id, range.Generation))];

    private static ByteString Write(NodeId node)
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size];
        node.Write(bytes);
        return ByteString.CopyFrom(bytes);
    }
}
