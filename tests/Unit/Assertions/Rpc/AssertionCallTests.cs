using Google.Protobuf;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Wire.Grpc;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Rpc;

/// <summary>The five calls that know assertions only, as any peer may make them.</summary>
public sealed class AssertionCallTests : CallTests
{
    private static readonly HybridTime Accepted = new(5000, 0, LoneService.Self);
    private readonly AssertionCalls _calls;

    public AssertionCallTests()
        : base(Accepted) => _calls = new AssertionCalls(Service, Alone, Observed.Add);

    [Fact]
    public async Task A_gossiped_assertion_is_stored_under_our_own_time_and_the_second_time_known()
    {
        var claim = Claim("a", "p", "v", ms: 1);
        var request = Gossip(claim, NowMs - 1000);

        Assert.Equal(new GossipResponse { Accepted = true }, (await _calls.GossipAsync(request, Cancellation)).Message);
        Assert.Equal(new GossipResponse { Accepted = true }, (await _calls.GossipAsync(request, Cancellation)).Message);

        using var reader = Service.Read();
        Assert.Equal([claim with { Ingested = Accepted }], reader.RecordsOf(claim.Id));
        Assert.Equal(new HybridTime(NowMs - 1000, 2, LoneService.Self), Assert.Single(Observed));
    }

    [Fact]
    public async Task A_refused_gossip_is_no_error_of_the_call_and_says_why()
    {
        var good = Gossip(Claim("a", "p", "v", ms: 1), NowMs);
        (GossipRequest Request, string Error)[] cases =
        [
            (With(good, request => request.AssertionData = Gossip(Claim("a", "p", "w", ms: 1), 0).AssertionData), "hash_mismatch: the content hashes to "),
            (With(good, request => request.AssertionData = ByteString.CopyFrom(1, 2, 3)), "hash_mismatch: "),
            (With(good, request => request.AssertionHash = ByteString.CopyFrom(1, 2)), "bad_id: assertion_hash has 2 bytes, not 32"),
            (With(good, request => request.HlcNodeId = ByteString.Empty), "time_out_of_range: "),
            (With(good, request => request.HlcCounter = 65_536), "time_out_of_range: "),
            (With(good, request => request.HlcTime = (ulong)NowMs + 601_000), "clock_ahead: it was accepted 601 s ahead of this node's clock; the limit is 600 s"),
        ];

        foreach (var (request, error) in cases)
        {
            var answer = await _calls.GossipAsync(request, Cancellation);
            Assert.Equal(GrpcStatus.Ok, answer.Status);
            Assert.False(answer.Message!.Accepted);
            Assert.StartsWith(error, answer.Message.Error, StringComparison.Ordinal);
        }

        Assert.Equal(0, Service.Counts.Records);
        Assert.Empty(Observed);
    }

    [Fact]
    public async Task Nothing_is_read_while_a_restore_is_unfinished()
    {
        using var closed = LoneService.Open(TimeProvider.System, closed: "a restore is unfinished");
        using var cluster = SilentCluster.Alone(closed);
        var calls = new AssertionCalls(closed, cluster.View, Observed.Add);
        var roots = new RootExchangeRequest { MerkleRoot = ByteString.CopyFrom(new byte[Blake3.HashSize]) };
        var refusal = new GrpcStatus(GrpcCode.Unavailable, "a restore is unfinished");

        Assert.Equal(refusal, (await calls.ExchangeRootsAsync(roots, Cancellation)).Status);
        Assert.Equal(refusal, (await calls.FetchAsync(new FetchRequest(), Cancellation)).Status);
        Assert.Equal(refusal, (await calls.GetLeavesAsync(new GetLeavesRequest(), Cancellation)).Status);
    }

    [Fact]
    public async Task Gossip_cannot_name_an_agent_where_signatures_are_required()
    {
        using var strict = LoneService.Open(Service.Time, requireSignatures: true);
        using var cluster = SilentCluster.Alone(strict);
        var calls = new AssertionCalls(strict, cluster.View, Observed.Add);
        var anonymous = Claim("a", "p", "v", ms: 1);
        Assert.Null(AssertionCodec.TryDecode(anonymous.Body, out var assertion));
        var body = AssertionCodec.Encode(assertion! with { Agent = Ed25519.PublicKeyOf(new byte[32]) });
        var named = Gossip(anonymous with { Id = AssertionCodec.IdOf(body), Body = body }, NowMs);

        var refused = await calls.GossipAsync(named, Cancellation);

        Assert.StartsWith("signature_required: ", refused.Message!.Error, StringComparison.Ordinal);
        Assert.Equal(0, strict.Counts.Records);
        Assert.True((await calls.GossipAsync(Gossip(anonymous, NowMs), Cancellation)).Message!.Accepted);
        Assert.True((await _calls.GossipAsync(named, Cancellation)).Message!.Accepted);
    }

    [Fact]
    public async Task What_is_kept_elsewhere_is_passed_on_once_and_not_stored_here()
    {
        using var cluster = new SilentCluster(Service, () => MapOf(new RangeCluster(3, [2, 3]), 1));
        var elsewhere = new AssertionCalls(Service, cluster.View, Observed.Add);
        var request = Gossip(Claim("a", "p", "v", ms: 1), NowMs);

        var answer = await elsewhere.GossipAsync(request, Cancellation);
        Assert.Equal((GrpcCode.Unavailable, 0), (answer.Status.Code, Service.Counts.Claims));

        answer = await elsewhere.GossipAsync(With(request, passed => passed.PassedOn = true), Cancellation);
        Assert.Equal((GrpcCode.Unavailable, 1), (answer.Status.Code, Service.Counts.Claims));
    }

    [Fact]
    public async Task A_node_whose_clock_is_wrong_accepts_nothing()
    {
        using var cluster = new SilentCluster(Service, () => MapOf(new RangeCluster(1, [1]), 1));
        cluster.View.ClockProblem = "the clock is wrong";
        var answer = await new AssertionCalls(Service, cluster.View, Observed.Add).GossipAsync(Gossip(Claim("a", "p", "v", ms: 1), NowMs), Cancellation);
        Assert.Equal(new GossipResponse { Error = "clock_off: the clock is wrong" }, answer.Message);
    }

    [Fact]
    public async Task Roots_match_exactly_if_the_assertions_do()
    {
        var claims = await StoreAsync("a", "b", "c");
        var expected = MerkleTree.Root([.. claims.Select(claim => claim.Id).Order()]);

        var other = await _calls.ExchangeRootsAsync(new RootExchangeRequest { MerkleRoot = ByteString.CopyFrom(new byte[32]) }, Cancellation);
        Assert.Equal(new RootExchangeResponse { MerkleRoot = ByteString.CopyFrom(expected), AssertionCount = 3 }, other.Message);
        Assert.True((await _calls.ExchangeRootsAsync(new RootExchangeRequest { MerkleRoot = ByteString.CopyFrom(expected) }, Cancellation)).Message!.RootsMatch);

        await StoreAsync("d");
        Assert.False((await _calls.ExchangeRootsAsync(new RootExchangeRequest { MerkleRoot = ByteString.CopyFrom(expected) }, Cancellation)).Message!.RootsMatch);
    }

    [Fact]
    public async Task Known_hashes_are_fetched_and_the_others_are_called_missing()
    {
        var claim = (await StoreAsync("a"))[0];
        var (known, unknown) = (Bytes(claim.Id), ByteString.CopyFrom(new byte[32]));

        var answer = await _calls.FetchAsync(new FetchRequest { Hashes = { unknown, known } }, Cancellation);

        Assert.Equal(new FetchResponse { Assertions = { new AssertionData { Hash = known, Data = ByteString.CopyFrom(claim.Body.Span) } }, Missing = { unknown } }, answer.Message);
    }

    [Fact]
    public async Task An_answer_stops_at_three_mebibytes_and_the_rest_is_asked_again()
    {
        var text = new string('x', 60_000);
        var claims = await StoreAsync([.. Enumerable.Range(0, 60).Select(i => text + i)]);
        var hashes = claims.Select(claim => Bytes(claim.Id)).ToList();

        for (var calls = 0; hashes.Count > 0; calls++)
        {
            Assert.InRange(calls, 0, 1);
            var answer = (await _calls.FetchAsync(new FetchRequest { Hashes = { hashes } }, Cancellation)).Message!;
            Assert.InRange(answer.CalculateSize(), 1, GrpcFrame.MaxMessageBytes);
            Assert.NotEmpty(answer.Assertions);
            Assert.Empty(answer.Missing);
            hashes.RemoveRange(0, answer.Assertions.Count);
        }
    }

    [Fact]
    public async Task Leaves_come_page_by_page_in_their_order()
    {
        var ids = (await StoreAsync("a", "b", "c", "d", "e")).Select(claim => claim.Id).Order().Select(Bytes).ToArray();

        var first = (await _calls.GetLeavesAsync(new GetLeavesRequest { MaxLeaves = 3 }, Cancellation)).Message!;
        var second = (await _calls.GetLeavesAsync(new GetLeavesRequest { MaxLeaves = 3, Cursor = first.Leaves[^1] }, Cancellation)).Message!;
        var all = (await _calls.GetLeavesAsync(new GetLeavesRequest(), Cancellation)).Message!;

        Assert.Equal(new GetLeavesResponse { Leaves = { ids[..3] }, Truncated = true }, first);
        Assert.Equal(new GetLeavesResponse { Leaves = { ids[3..] } }, second);
        Assert.Equal(new GetLeavesResponse { Leaves = { ids } }, all);
    }

    [Fact]
    public async Task Roots_and_leaves_of_the_ranges_add_up_to_those_of_the_node()
    {
        var claims = await StoreAsync([.. Enumerable.Range(0, 50).Select(i => "v" + i)]);
        var map = SyncWorld.Map(3, 1, "s/3");
        Service.Ranges.Follow(map);
        var found = new List<ByteString>();
        foreach (var range in map.Ranges)
        {
            var leaves = (await _calls.GetLeavesAsync(new GetLeavesRequest { RangeId = range.Id }, Cancellation)).Message!.Leaves;
            var root = (await _calls.ExchangeRootsAsync(new RootExchangeRequest { RangeId = range.Id, MerkleRoot = ByteString.CopyFrom(new byte[32]) }, Cancellation)).Message!;
            Assert.Equal((ulong)leaves.Count, root.AssertionCount);
            Assert.Equal(MerkleTree.Root([.. leaves.Select(leaf => AssertionId.Read(leaf.Span))]), root.MerkleRoot.ToByteArray());
            found.AddRange(leaves);
        }

        Assert.Equal(claims.Select(claim => claim.Id).Order(), found.Select(leaf => AssertionId.Read(leaf.Span)).Order());
    }

    [Fact]
    public async Task A_ping_tells_who_it_is_and_how_much_it_has()
    {
        await StoreAsync("a", "b");
        var answer = (await _calls.PingAsync(new PingRequest(), Cancellation)).Message!;
        Assert.Equal((LoneService.Self, 2ul), (NodeId.Read(answer.NodeId.Span), answer.AssertionCount));
    }

    [Fact]
    public async Task What_no_peer_should_ask_is_an_error_that_says_what_is_wrong()
    {
        var hash = ByteString.CopyFrom(new byte[32]);
        Assert.Equal(
            new GrpcStatus(GrpcCode.InvalidArgument, "1001 hashes; the limit per call is 1000"),
            (await _calls.FetchAsync(new FetchRequest { Hashes = { Enumerable.Repeat(hash, 1001) } }, Cancellation)).Status);
        Assert.Equal(
            new GrpcStatus(GrpcCode.InvalidArgument, "hashes[1] has 3 bytes, not 32"),
            (await _calls.FetchAsync(new FetchRequest { Hashes = { hash, ByteString.CopyFrom(1, 2, 3) } }, Cancellation)).Status);
        Assert.Equal(
            new GrpcStatus(GrpcCode.InvalidArgument, "merkle_root has 0 bytes, not 32"),
            (await _calls.ExchangeRootsAsync(new RootExchangeRequest(), Cancellation)).Status);
        Assert.Equal(
            new GrpcStatus(GrpcCode.InvalidArgument, "cursor has 1 bytes, not 32: it is the last leaf of the page before"),
            (await _calls.GetLeavesAsync(new GetLeavesRequest { Cursor = ByteString.CopyFrom(1) }, Cancellation)).Status);
        Assert.Equal(
            new GrpcStatus(GrpcCode.NotFound, "there is no range 9; 0 is all that the node has"),
            (await _calls.GetLeavesAsync(new GetLeavesRequest { RangeId = 9 }, Cancellation)).Status);
        Assert.Equal(
            GrpcCode.NotFound, (await _calls.ExchangeRootsAsync(new RootExchangeRequest { MerkleRoot = hash, RangeId = 9 }, Cancellation)).Status.Code);
    }

    private static GossipRequest Gossip(Record.Claim claim, long ms) => new()
    {
        AssertionHash = Bytes(claim.Id),
        AssertionData = ByteString.CopyFrom(claim.Body.Span),
        HlcTime = (ulong)ms,
        HlcCounter = 2,
        HlcNodeId = SyncMessages.Write(LoneService.Self),
    };

    private static GossipRequest With(GossipRequest request, Action<GossipRequest> change)
    {
        var changed = request.Clone();
        change(changed);
        return changed;
    }

    private static ByteString Bytes(AssertionId id)
    {
        var bytes = new byte[AssertionId.Size];
        id.Write(bytes);
        return ByteString.CopyFrom(bytes);
    }

    /// <summary>Claims with these values, each about a subject of its own.</summary>
    private async Task<Record.Claim[]> StoreAsync(params string[] values)
    {
        Record.Claim[] claims = [.. values.Select((value, i) => Claim("s/" + i, "p", value, ms: 1))];
        await Service.Pump.PostAsync(claims);
        return claims;
    }
}
