using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Health.V1;
using Trefoil.Rpc;
using Trefoil.Wire.Grpc;
using Xunit;
using static Grpc.Health.V1.HealthCheckResponse.Types;
using static Trefoil.Unit.Rpc.RpcWorld;

namespace Trefoil.Unit.Rpc;

public sealed class RpcServerTests
{
    private const string Health = "grpc.health.v1.Health";
    private static readonly RpcMethod<HealthCheckRequest, HealthCheckResponse> Check = new(Health, "Check");
    private static readonly RpcMethod<HealthCheckRequest, HealthCheckResponse> Watch = new(Health, "Watch");
    private static readonly RpcMethod<BytesValue, BytesValue> Echo = new("test.Service", "Echo", IsForMembers: true);
    private static readonly RpcHandler Echoing = RpcHandler.Unary(Echo, (bytes, _) => Task.FromResult<RpcAnswer<BytesValue>>(bytes));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Health_is_not_serving_while_the_node_refuses_calls()
    {
        await using var world = await StartAsync([Echoing]);
        var seen = Channel.CreateUnbounded<ServingStatus>();
        var watch = world.Client.StreamAsync(
            world.Peer, Watch, new(), health => seen.Writer.WriteAsync(health.Status), Long, Cancellation);
        Assert.Equal(ServingStatus.Serving, await seen.Reader.ReadAsync(Cancellation).AsTask().WaitAsync(Long, Cancellation));

        world.Filter.Refusal = "removed";

        Assert.Equal(ServingStatus.NotServing, await seen.Reader.ReadAsync(Cancellation).AsTask().WaitAsync(Long, Cancellation));
        var health = await world.Client.CallAsync(world.Peer, Check, new() { Service = Echo.Service }, Long, Cancellation);
        Assert.Equal(ServingStatus.NotServing, health.Message?.Status);
        var echo = await world.Client.CallAsync(world.Peer, Echo, new(), Long, Cancellation);
        Assert.Equal(new GrpcStatus(GrpcCode.Unavailable, "removed"), echo.Status);
        await world.Server.DisposeAsync();
        Assert.Equal(GrpcCode.Unavailable, (await watch).Code);
    }

    [Fact]
    public async Task A_method_that_is_added_after_the_first_call_is_served()
    {
        await using var world = await StartAsync([]);
        var request = new HealthCheckRequest { Service = Echo.Service };
        Assert.Equal(GrpcCode.NotFound, (await world.Client.CallAsync(world.Peer, Check, request, Long, Cancellation)).Status.Code);

        world.Server.Add([Echoing]);

        Assert.True((await world.Client.CallAsync(world.Peer, Check, request, Long, Cancellation)).IsOk);
        Assert.True((await world.Client.CallAsync(world.Peer, Echo, new(), Long, Cancellation)).IsOk);
    }

    [Fact]
    public async Task The_largest_message_passes_and_a_larger_response_is_a_fault()
    {
        var grow = new RpcMethod<BytesValue, BytesValue>(Echo.Service, "Grow");
        await using var world = await StartAsync(
            [Echoing, RpcHandler.Unary(grow, (bytes, _) => Task.FromResult<RpcAnswer<BytesValue>>(Zeros(bytes.Value.Length + 1)))],
            "secret",
            "secret");
        var largest = Zeros(GrpcFrame.MaxMessageBytes - 5); // one byte of tag, four of length

        Assert.Equal(largest, (await world.Client.CallAsync(world.Peer, Echo, largest, Long, Cancellation)).Message);
        Assert.Equal(GrpcCode.Internal, (await world.Client.CallAsync(world.Peer, grow, largest, Long, Cancellation)).Status.Code);
        Assert.IsType<InvalidOperationException>(Assert.Single(world.Faults));
    }

    [Fact]
    public async Task A_caller_that_leaves_a_stream_is_not_a_fault()
    {
        await using var world = await StartAsync([RpcHandler.Streaming(Echo, async (_, send, _) =>
        {
            while (true)
            {
                await send(Zeros(1000));
            }
        })]);
        for (var i = 0; i < 20; i++)
        {
            using var leave = new CancellationTokenSource();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => world.Client.StreamAsync(world.Peer, Echo, new(), _ => leave.Cancel(), Long, leave.Token));
        }

        await world.Server.DisposeAsync();
        Assert.Empty(world.Faults);
    }

    /// <summary>The message has a length that protobuf would write shorter, so it must be hashed as it was sent.</summary>
    [Fact]
    public async Task The_hmac_of_release_0_1_0_is_accepted()
    {
        await using var world = await StartAsync([Echoing], "secret");
        using var http = new HttpClient();
        using var request = Post(world, new ByteArrayContent(Convert.FromHexString("00000000040A810061")));
        request.Headers.Add(CallProof.Header, "DRUon03D1FIEk2QVsRpnKTbhnA4KdYtBXfg0s5iN+KI=");

        using var response = await http.SendAsync(request, Cancellation);

        Assert.Equal("00000000030A0161", Convert.ToHexString(await response.Content.ReadAsByteArrayAsync(Cancellation)));
    }

    [Fact]
    public async Task A_request_that_stalls_ends_at_its_deadline()
    {
        await using var world = await StartAsync([Echoing]);
        using var http = new HttpClient();
        var body = new Pipe();
        await body.Writer.WriteAsync((byte[])[0, 0, 1, 0, 0, .. new byte[60_000]], Cancellation);
        using var request = Post(world, new StreamContent(body.Reader.AsStream()));
        request.Headers.Add(GrpcTimeout.Header, "100m");

        var call = await Task.WhenAny(http.SendAsync(request, Cancellation)).WaitAsync(Long, Cancellation);

        Assert.False(call.IsCompletedSuccessfully);
        Assert.Empty(world.Faults);
    }

    private static BytesValue Zeros(int count) => new() { Value = UnsafeByteOperations.UnsafeWrap(new byte[count]) };

    private static HttpRequestMessage Post(RpcWorld world, HttpContent content)
    {
        content.Headers.ContentType = new("application/grpc");
        return new(HttpMethod.Post, $"http://{world.Peer}{Echo.Path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
    }
}
