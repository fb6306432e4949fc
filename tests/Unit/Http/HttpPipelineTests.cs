using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class HttpPipelineTests
{
    [Theory]
    [InlineData("mine-1", "^mine-1$")]
    [InlineData("two words", "^[0-9a-f]{16}$")]
    [InlineData("", "^[0-9a-f]{16}$")]
    public async Task A_fault_is_logged_and_answered_with_the_request_id(string sent, string expected)
    {
        var api = new Api(_ => throw new InvalidOperationException("secret"));

        using var answer = await SendAsync(api, sent);

        var id = answer.Headers.GetValues("X-Request-Id").Single();
        Assert.Matches(expected, id);
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.Equal(
            $"internal error in request {id}; see the server's log",
            await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        Assert.Equal([$"fault {id} secret", "completed 500"], api.Events);
    }

    [Fact]
    public async Task A_response_that_fails_halfway_is_aborted()
    {
        var api = new Api(async context =>
        {
            await context.Response.WriteAsync("half");
            throw new InvalidOperationException("late");
        });

        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(api, "a"));
        Assert.Equal(["fault a late", "completed 200"], api.Events);
    }

    [Fact]
    public async Task A_request_cancelled_by_shutdown_does_not_look_like_a_success()
    {
        var api = new Api(_ => throw new OperationCanceledException()) { IsStopping = true };

        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(api, "a"));
        Assert.Equal(["completed 499"], api.Events);
    }

    [Fact]
    public async Task A_draining_port_answers_on_open_connections_and_takes_no_new_ones()
    {
        var (endpoint, ended) = (new IPEndPoint(IPAddress.Loopback, Loopback.FreePort()), TestContext.Current.CancellationToken);
        var (drain, url) = (new ConnectionDrain(), $"http://{endpoint}/");
        await using var host = await HttpHost.StartAsync(
            HttpPipeline.For(new Api(_ => Task.CompletedTask), endpoint, new() { Drain = drain }), ended);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await drain.RunAsync(TimeSpan.Zero, TimeProvider.System);
        using var before = await client.GetAsync(url, ended);

        await drain.RunAsync(TimeSpan.FromMilliseconds(1), TimeProvider.System);

        using var last = await client.GetAsync(url, ended);
        Assert.Equal((null, true), (before.Headers.ConnectionClose, last.Headers.ConnectionClose));
        Assert.Equal(HttpStatusCode.OK, last.StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(url, ended));
    }

    private static async Task<HttpResponseMessage> SendAsync(Api api, string id)
    {
        var (endpoint, ended) = (new IPEndPoint(IPAddress.Loopback, Loopback.FreePort()), TestContext.Current.CancellationToken);
        await using var host = await HttpHost.StartAsync(HttpPipeline.For(api, endpoint, new()), ended);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        // With a body, so that the client does not repeat it after an abort.
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{endpoint}/") { Content = new StringContent("x") };
        request.Headers.TryAddWithoutValidation("X-Request-Id", id);
        return await client.SendAsync(request, ended);
    }

    private sealed class Api(Func<HttpContext, Task> handle) : IHttpApi
    {
        public ConcurrentQueue<string> Events { get; } = [];

        public bool IsStopping { get; init; }

        public HttpGuard Guard { get; } = HttpGuard.Open();

        public RouteRule Route(HttpContext context) => RouteRule.Unknown;

        public Task DenyAsync(HttpContext context, Denial denial) => RefuseAsync(context, 403, denial.Detail);

        public async Task HandleAsync(HttpContext context, RequestIdentity identity)
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            await handle(context);
        }

        public Task RefuseAsync(HttpContext context, int status, string detail)
        {
            context.Response.StatusCode = status;
            return context.Response.WriteAsync(detail);
        }

        public void Faulted(string requestId, Exception fault) => Events.Enqueue($"fault {requestId} {fault.Message}");

        public void Completed(HttpContext context, TimeSpan took) => Events.Enqueue($"completed {context.Response.StatusCode}");
    }
}
