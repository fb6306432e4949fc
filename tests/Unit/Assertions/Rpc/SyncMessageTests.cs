using Google.Protobuf;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Rpc;

public class SyncMessageTests
{
    private static readonly ByteString Short = ByteString.CopyFrom(0xA1, 0xA2);
    private static readonly ByteString Other = ByteString.CopyFrom(0xB1);

    /// <summary>Every message with every field set. Other programs were built from these numbers.</summary>
    private static readonly IMessage[] All =
    [
        new GossipRequest { AssertionHash = Short, AssertionData = Other, HlcTime = 1_700_000_000_000, HlcCounter = 3, HlcNodeId = Short, PassedOn = true },
        new GossipResponse { Accepted = true, Error = "e" },
        new RootExchangeRequest { MerkleRoot = Short, AssertionCount = 300, RangeId = 7 },
        new RootExchangeResponse { MerkleRoot = Short, AssertionCount = 300, RootsMatch = true },
        new FetchRequest { Hashes = { Short, Other } },
        new FetchResponse { Assertions = { new AssertionData { Hash = Short, Data = Other } }, Missing = { Other } },
        new PingRequest { NodeId = Short },
        new PingResponse { NodeId = Short, AssertionCount = 300, ClockMs = 1_700_000_000_000, AcceptedThroughMs = 1_700_000_000_001 },
        new GetLeavesRequest { MaxLeaves = 300, RangeId = 7, Cursor = Short },
        new GetLeavesResponse { Leaves = { Short, Other }, Truncated = true },
        new SubtreeRequest
        {
            RangeId = 7, Generation = 300, Level = 4, Nodes = { 1, 65_535 }, Beginner = Short, BeginnerRecords = 300,
        },
        new SubtreeResponse { Root = Short, RecordCount = 300, Nodes = { new SubtreeNode { Sums = { 1, ulong.MaxValue } }, new SubtreeNode() } },
        new FetchRecordsRequest { RangeId = 7, Generation = 300, Leaves = { 1, 65_535 }, Digests = { 2, 3 }, MaxPages = 1 },
        new FetchRecordsResponse { Looked = 300, Records = { Short, Other } },
        new StoreRecordsRequest { Records = { Short, Other }, HintFor = Short },
        new StoreRecordsResponse { Accepted = 300, Errors = { new RecordError { Index = 2, Code = "c", Reason = "r" } }, Changed = 299 },
        new ScanRecordsRequest { RangeId = 7, Generation = 300, From = Short },
        new ScanRecordsResponse { Records = { Short, Other }, Next = Short },
    ];

    [Fact]
    public void The_bytes_of_every_message_are_those_that_were_published() => Golden.Check("Assertions", "sync-messages", string.Join('\n', All.Select(message =>
        $"{message.Descriptor.Name} {message}\n    {Convert.ToHexStringLower(message.ToByteArray())}")));

    [Fact]
    public void Every_message_of_the_description_is_among_them() => Assert.Equal(
        SyncReflection.Descriptor.MessageTypes.Select(type => type.Name).Except(["AssertionData", "SubtreeNode", "RecordError"]).Order(), // these are inside others
        All.Select(message => message.Descriptor.Name).Order());

    [Fact]
    public void Questions_and_answers_of_a_session_survive_the_wire()
    {
        var set = new SetName(3, 9);
        var subtree = SyncMessages.Read(SyncMessages.Write(new SyncRequest.GetSubtree(set, 2, [0, 255]) { Beginner = new NodeId(1, 2) }))!;
        Assert.Equal((set, 2, new NodeId(1, 2)), (subtree.Set, subtree.Level, subtree.Beginner));
        Assert.Equal([0, 255], subtree.Nodes);

        var fetch = SyncMessages.Read(SyncMessages.Write(new SyncRequest.FetchRecords(set, [new(65_535, ulong.MaxValue)]), maxPages: 0))!;
        Assert.Equal(set, fetch.Set);
        Assert.Equal([new ListedRecord(65_535, ulong.MaxValue)], fetch.Records);

        var answer = SyncMessages.Read(SyncMessages.Write(new SyncAnswer.Subtree(new SetDigest(1, 2, 3, 4), 5, [[6, 7], []])))!;
        Assert.Equal((new SetDigest(1, 2, 3, 4), 5), (answer.Root, answer.Count));
        Assert.Equal([[6, 7], []], answer.Nodes);
    }

    [Fact]
    public void Numbers_that_make_no_sense_are_seen()
    {
        Assert.Null(SyncMessages.Read(new SubtreeRequest { Level = 5 }));
        Assert.Null(SyncMessages.Read(new SubtreeRequest { Nodes = { 65_536 } }));
        Assert.Null(SyncMessages.Read(new SubtreeResponse { Root = Short }));
        Assert.Null(SyncMessages.Read(new FetchRecordsRequest { Leaves = { 1 } }));
        Assert.Null(SyncMessages.Read(new FetchRecordsRequest { Leaves = { 65_536 }, Digests = { 1 } }));
    }
}
