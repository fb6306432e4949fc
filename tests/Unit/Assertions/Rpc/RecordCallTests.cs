using Google.Protobuf;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Wire.Grpc;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Rpc;

/// <summary>The calls between members: records of every kind.</summary>
public sealed class RecordCallTests : CallTests
{
    private readonly RecordCalls _calls;

    public RecordCallTests() => _calls = new RecordCalls(Service, Barriers, Observed.Add);

    [Fact]
    public async Task Each_record_is_judged_by_itself()
    {
        var good = Claim("a", "p", "v", NowMs);
        var late = Claim("a", "p", "w", NowMs + 601_000);
        var request = new StoreRecordsRequest
        {
            Records = { Bytes(late), ByteString.CopyFrom(9, 9), Bytes(good), Bytes(new Record.Signature(good.Id, AgentKey.Read(new byte[32]), new byte[64])) },
        };

        var answer = (await _calls.StoreAsync(request, Cancellation)).Message!;

        Assert.Equal((1u, 1u), (answer.Accepted, answer.Changed));
        Assert.Equal([(0u, "clock_ahead"), (1u, "encoding_malformed"), (3u, "signature_wrong")], answer.Errors.Select(error => (error.Index, error.Code)));
        Assert.Equal(good.Ingested, Assert.Single(Observed));
        Assert.Equal(1, Service.Counts.Records);
    }

    [Fact]
    public async Task What_is_known_is_accepted_and_changes_nothing()
    {
        var request = new StoreRecordsRequest { Records = { Bytes(Claim("a", "p", "v", 5)) } };
        await _calls.StoreAsync(request, Cancellation);
        Assert.Equal(new StoreRecordsResponse { Accepted = 1 }, (await _calls.StoreAsync(request, Cancellation)).Message);
    }

    /// <summary>The stored signature is a wrong one, so it would be refused if it were verified.</summary>
    [Fact]
    public async Task A_signature_is_verified_unless_the_very_same_is_stored()
    {
        var claim = Claim("a", "p", "v", 5);
        var stored = new Record.Signature(claim.Id, Agent(2), new byte[64]);
        await Service.Pump.PostAsync([claim, stored]);
        var otherBytes = Enumerable.Repeat((byte)1, 64).ToArray();
        Record[] sent = [stored, stored with { Bytes = otherBytes }, stored with { Agent = Agent(3) }];

        var answer = await _calls.StoreAsync(new StoreRecordsRequest { Records = { sent.Select(Bytes) } }, Cancellation);

        Assert.Equal([1u, 2u], answer.Message!.Errors.Select(error => error.Index));
    }

    [Fact]
    public async Task Too_much_at_once_is_refused_before_any_of_it_is_read()
    {
        var many = Enumerable.Repeat(ByteString.Empty, 16_385);
        Assert.Equal(
            new GrpcStatus(GrpcCode.InvalidArgument, "16385 records; the limit per call is 16384"),
            (await _calls.StoreAsync(new StoreRecordsRequest { Records = { many } }, Cancellation)).Status);
        Assert.Equal(
            new GrpcStatus(GrpcCode.InvalidArgument, "1025 nodes; the limit per call is 1024"),
            (await _calls.GetSubtreeAsync(new SubtreeRequest { Nodes = { new uint[1025] } }, Cancellation)).Status);
    }

    [Fact]
    public async Task A_range_that_nobody_knows_is_told_from_one_that_has_changed()
    {
        Service.Ranges.Follow(SyncWorld.Map(1, generation: 5));
        Service.Ranges.Build();

        Assert.Equal(GrpcCode.NotFound, (await _calls.GetSubtreeAsync(new SubtreeRequest { RangeId = 9, Generation = 5, Nodes = { 0 } }, Cancellation)).Status.Code);
        Assert.Equal(GrpcCode.FailedPrecondition, (await _calls.GetSubtreeAsync(new SubtreeRequest { RangeId = 1, Generation = 4, Nodes = { 0 } }, Cancellation)).Status.Code);
        Assert.Equal(GrpcStatus.Ok, (await _calls.GetSubtreeAsync(new SubtreeRequest { RangeId = 1, Generation = 5, Nodes = { 0 } }, Cancellation)).Status);
        Assert.Equal(GrpcCode.NotFound, await FetchStatusAsync(new FetchRecordsRequest { RangeId = 9, Leaves = { 1 }, Digests = { 1 } }));
        Assert.Equal(GrpcCode.InvalidArgument, await FetchStatusAsync(new FetchRecordsRequest { RangeId = 1, Leaves = { 1 } }));
    }

    /// <summary>Else both ends would send each other the same records.</summary>
    [Fact]
    public async Task A_comparison_that_another_member_begins_waits_while_this_one_compares_the_same()
    {
        Service.Ranges.Follow(SyncWorld.Map(1, generation: 5));
        Service.Ranges.Build();
        var (turns, other) = (new SyncTurns(LoneService.Self, TimeProvider.System), new NodeId(9, 9));
        var calls = new RecordCalls(Service, Barriers, Observed.Add, turns: turns);
        var question = new SubtreeRequest { RangeId = 1, Generation = 5, Nodes = { 0 } };
        var first = new SubtreeRequest(question) { Beginner = SyncMessages.Write(other) };
        var turn = turns.Begin(new SyncPair(1, other));

        var waiting = calls.GetSubtreeAsync(first, Cancellation);

        Assert.True((await calls.GetSubtreeAsync(question, Cancellation)).IsOk);
        Assert.False(waiting.IsCompleted);
        turn.Dispose();
        Assert.True((await waiting).IsOk);
    }

    /// <summary>Else the third owner would list and send the second half of the range too.</summary>
    [Fact]
    public async Task A_range_that_is_being_copied_counts_as_empty_for_other_owners()
    {
        Service.Ranges.Follow(SyncWorld.Map(1, generation: 5));
        Service.Ranges.Build();
        await Service.Pump.PostAsync([Claim("a", "p", "v", 1)]);
        var turns = new SyncTurns(LoneService.Self, TimeProvider.System);
        var calls = new RecordCalls(Service, Barriers, Observed.Add, turns: turns);
        var first = new SubtreeRequest { RangeId = 1, Generation = 5, Nodes = { 0 }, Beginner = SyncMessages.Write(new NodeId(8, 8)) };
        var copy = turns.Begin(new SyncPair(1, new NodeId(9, 9)));

        copy.TakesAll = true;
        Assert.Equal(0UL, (await calls.GetSubtreeAsync(first, Cancellation)).Message!.RecordCount);
        copy.TakesAll = false;
        Assert.Equal(1UL, (await calls.GetSubtreeAsync(first, Cancellation)).Message!.RecordCount);
    }

    [Fact]
    public async Task Records_come_in_pages_until_there_are_as_many_as_were_asked_for()
    {
        Service.Ranges.Follow(SyncWorld.Map(1, 1));
        Service.Ranges.Build();
        var text = new string('x', 60_000);
        Record.Claim[] claims = [.. Enumerable.Range(0, 60).Select(i => Claim("a", "p", text + i, i))];
        await Service.Pump.PostAsync(claims);
        var digests = new RecordDigests();
        var listed = new SyncRequest.FetchRecords(new SetName(1, 1), [.. claims.Select(claim => new ListedRecord(
            RecordDigests.LeafOf(claim.Id), digests.Of(claim).Short)).OrderBy(record => record.Leaf)]);
        foreach (var (maxPages, expected) in new[] { (0u, 2), (1u, 1) })
        {
            var pages = new List<FetchRecordsResponse>();
            var status = await _calls.FetchAsync(SyncMessages.Write(listed, maxPages), page =>
            {
                Assert.InRange(page.CalculateSize(), 1, GrpcFrame.MaxMessageBytes);
                pages.Add(page);
                return ValueTask.CompletedTask;
            }, Cancellation);

            Assert.Equal(GrpcStatus.Ok, status);
            Assert.Equal(expected, pages.Count);
            Assert.Equal(pages.Sum(page => page.Looked), pages.Sum(page => page.Records.Count));
            Assert.True(maxPages > 0 || pages.Sum(page => page.Looked) == claims.Length);
        }
    }

    private static ByteString Bytes(Record record) => ByteString.CopyFrom(RecordCodec.Encode(record));

    private async Task<GrpcCode> FetchStatusAsync(FetchRecordsRequest request) => (await _calls.FetchAsync(request, _ => ValueTask.CompletedTask, Cancellation)).Code;
}
