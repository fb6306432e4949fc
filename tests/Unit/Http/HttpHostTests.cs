using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Http;
using Trefoil.Rpc;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class HttpHostTests
{
    /// <summary>Protobuf and <c>BuffersExtensions.Write</c> ask for a buffer of any size, and fail on an empty one.</summary>
    [Theory]
    [InlineData(HttpProtocols.Http1, false)]
    [InlineData(HttpProtocols.Http1, true)]
    [InlineData(HttpProtocols.Http2, true)]
    public async Task A_response_has_a_buffer_before_it_starts_and_after_an_abort(HttpProtocols protocol, bool isAborted)
    {
        var (cancellation, length) = (TestContext.Current.CancellationToken, new TaskCompletionSource<int>());
        using var listener = Loopback.Listen();
        var (endpoint, sockets) = ((IPEndPoint)listener.LocalEndpoint, new AcceptedSockets(NullLoggerFactory.Instance));
        var options = new HttpHostOptions(endpoint, sockets, listen => listen.Protocols = protocol)
        {
            Application = app => app.Run(async context =>
            {
                if (isAborted)
                {
                    await context.Response.StartAsync(cancellation);
                    context.Abort();
                }

                length.SetResult(context.Response.BodyWriter.GetMemory().Length);
            }),
        };
        await using var host = await HttpHost.StartAsync(options, cancellation);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestVersion = protocol == HttpProtocols.Http2 ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        _ = client.GetAsync($"http://{endpoint}/", cancellation);
        sockets.Add(await listener.AcceptSocketAsync(cancellation));

        Assert.NotEqual(0, await length.Task.WaitAsync(cancellation));
    }
}
