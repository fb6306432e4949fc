using System.Net;
using Google.Protobuf.WellKnownTypes;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Grpc;
using Xunit;
using static Trefoil.Unit.Rpc.RpcWorld;

namespace Trefoil.Unit.Rpc;

public class RpcTests
{
    private static readonly RpcMethod<StringValue, StringValue> Greet = new("test.Service", "Greet");
    private static readonly RpcMethod<StringValue, StringValue> GreetMember = new("test.Service", "GreetMember", IsForMembers: true);
    private static readonly RpcMethod<Int32Value, Int32Value> Count = new("test.Service", "Count");

    private static readonly RpcHandler Greeting = RpcHandler.Unary(Greet, (name, _) => Task.FromResult<RpcAnswer<StringValue>>(
        name.Value.Length > 0 ? new StringValue { Value = "hello " + name.Value } : new GrpcStatus(GrpcCode.InvalidArgument, "kein Name für 100 %")));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_question_gets_its_answer_or_the_reason_why_there_is_none()
    {
        await using var world = await StartAsync([Greeting]);

        var hello = await world.Client.CallAsync(world.Peer, Greet, new StringValue { Value = "node" }, Long, Cancellation);
        var nobody = await world.Client.CallAsync(world.Peer, Greet, new StringValue(), Long, Cancellation);
        var unknown = await world.Client.CallAsync(world.Peer, Count, new Int32Value(), Long, Cancellation);

        Assert.Equal("hello node", hello.Message?.Value);
        Assert.Equal(new GrpcStatus(GrpcCode.InvalidArgument, "kein Name für 100 %"), nobody.Status);
        Assert.Equal(new GrpcStatus(GrpcCode.Unimplemented, "there is no /test.Service/Count here"), unknown.Status);
    }

    [Fact]
    public async Task A_stream_comes_in_order_with_its_status_behind_it()
    {
        await using var world = await StartAsync([RpcHandler.Streaming(Count, async (up, send, _) =>
        {
            for (var i = 1; i <= up.Value; i++)
            {
                await send(new Int32Value { Value = i });
            }

            return up.Value == 3 ? new GrpcStatus(GrpcCode.OutOfRange, "no more than 3") : GrpcStatus.Ok;
        })]);
        var numbers = new List<int>();

        var whole = await world.Client.StreamAsync(world.Peer, Count, new Int32Value { Value = 1000 }, number => numbers.Add(number.Value), Long, Cancellation);
        Assert.Equal(GrpcStatus.Ok, whole);
        Assert.Equal(Enumerable.Range(1, 1000), numbers);

        var broken = await world.Client.StreamAsync(world.Peer, Count, new Int32Value { Value = 3 }, _ => { }, Long, Cancellation);
        Assert.Equal(new GrpcStatus(GrpcCode.OutOfRange, "no more than 3"), broken);
    }

    [Fact]
    public async Task A_time_that_ends_is_told_to_both_sides()
    {
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (clock, begun) = (new FakeClock(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var world = await StartAsync([Waiting(told, begun.SetResult)], time: clock);
        using var client = NewClient(clock);
        var call = client.CallAsync(world.Peer, Greet, new StringValue(), TimeSpan.FromSeconds(1), Cancellation);
        await begun.Task.WaitAsync(Long, Cancellation);

        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(GrpcCode.DeadlineExceeded, (await call).Status.Code);
        await told.Task.WaitAsync(Long, Cancellation);
        Assert.Empty(world.Faults);
    }

    [Fact]
    public async Task A_caller_that_gives_up_gets_its_exception_and_the_server_is_told()
    {
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var given = new CancellationTokenSource();
        await using var world = await StartAsync([Waiting(told, given.Cancel)]);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => world.Client.CallAsync(world.Peer, Greet, new StringValue(), Long, given.Token));

        await told.Task.WaitAsync(Long, Cancellation);
    }

    [Fact]
    public async Task A_server_that_stops_tells_calls_that_wait()
    {
        var (told, begun) = (new TaskCompletionSource(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var world = await StartAsync([Waiting(told, begun.SetResult)]);
        var call = world.Client.CallAsync(world.Peer, Greet, new StringValue(), Long, Cancellation);
        await begun.Task.WaitAsync(Long, Cancellation);

        await world.Server.DisposeAsync();

        Assert.Equal(GrpcCode.Unavailable, (await call).Status.Code);
    }

    [Fact]
    public async Task A_peer_that_is_away_is_a_status()
    {
        using var client = NewClient();
        var answer = await client.CallAsync(new HostPort("127.0.0.1", Loopback.FreePort()), Greet, new StringValue(), Long, Cancellation);
        Assert.Equal(GrpcCode.Unavailable, answer.Status.Code);
    }

    [Fact]
    public async Task An_exception_inside_is_told_to_the_log_and_not_to_the_caller()
    {
        await using var world = await StartAsync([RpcHandler.Unary(Greet, (_, _) => throw new IOException("the disk is broken"))]);
        var answer = await world.Client.CallAsync(world.Peer, Greet, new StringValue(), Long, Cancellation);
        Assert.Equal(new GrpcStatus(GrpcCode.Internal, "internal error; see the server's log"), answer.Status);
        Assert.Equal("the disk is broken", Assert.Single(world.Faults).Message);
    }

    [Theory]
    [InlineData("s", "s", GrpcCode.Ok)]
    [InlineData("", "s", GrpcCode.Ok)]
    [InlineData("s", "", GrpcCode.Unauthenticated)]
    [InlineData("s", "other", GrpcCode.Unauthenticated)]
    internal async Task Calls_between_members_prove_the_secret_and_others_need_not(string secret, string clientSecret, GrpcCode expected)
    {
        await using var world = await StartAsync(
            [Greeting, RpcHandler.Unary(GreetMember, (name, _) => Task.FromResult<RpcAnswer<StringValue>>(name))], secret, clientSecret);

        var member = await world.Client.CallAsync(world.Peer, GreetMember, new StringValue { Value = "m" }, Long, Cancellation);
        var anybody = await world.Client.CallAsync(world.Peer, Greet, new StringValue { Value = "a" }, Long, Cancellation);

        Assert.Equal((expected, GrpcCode.Ok), (member.Status.Code, anybody.Status.Code));
    }

    [Theory]
    [InlineData("0000000003 0A0161", "", "0")]
    [InlineData("0000000003 0A01", "", "3 Incomplete message")]
    [InlineData("", "", "3 Incomplete message")]
    [InlineData("0000000003 0A0161 00", "", "3 Additional data after the message")]
    [InlineData("0000000002 0A05", "", "3 invalid request message for Greet")]
    [InlineData("0100000003 0A0161", "", "3 Request did not include grpc-encoding")]
    [InlineData("0100000003 0A0161", "grpc-encoding: gzip", "12 Unsupported grpc-encoding")]
    [InlineData("0000400001", "", "8 Received message exceeds the maximum")]
    [InlineData("00FFFFFFFF", "", "8 a message has at most 4194304 bytes")]
    [InlineData("0000000003 0A0161", "grpc-timeout: soon", "3 grpc-timeout 'soon'")]
    public async Task A_request_that_is_none_is_refused_with_its_reason(string body, string header, string expected)
    {
        await using var world = await StartAsync([Greeting]);
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{world.Peer}{Greet.Path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(Convert.FromHexString(body.Replace(" ", "", StringComparison.Ordinal))) { Headers = { ContentType = new("application/grpc") } },
        };
        if (header.Split(": ") is [var name, var value])
        {
            request.Headers.Add(name, value);
        }

        using var response = await http.SendAsync(request, Cancellation);

        var headers = response.Headers.Contains(GrpcStatus.CodeHeader) ? response.Headers : response.TrailingHeaders;
        var message = headers.TryGetValues(GrpcStatus.MessageHeader, out var messages) ? " " + messages.Single() : "";
        Assert.StartsWith(expected, headers.GetValues(GrpcStatus.CodeHeader).Single() + message, StringComparison.Ordinal);
        Assert.Empty(world.Faults);
    }

    /// <summary>Answers nothing until it is told that nobody waits any more.</summary>
    private static RpcHandler Waiting(TaskCompletionSource told, Action? begun = null) => RpcHandler.Unary(Greet, async (_, ended) =>
    {
        using var registration = ended.Register(told.SetResult);
        begun?.Invoke();
        await told.Task;
        ended.ThrowIfCancellationRequested();
        return new StringValue();
    });
}
