using System.Net;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Grpc;
using Xunit;

namespace Trefoil.Unit.Rpc;

public sealed class RpcClientTests
{
    private static readonly RpcMethod<StringValue, StringValue> Greet = new("test.Service", "Greet");

    [Theory]
    [InlineData(200, "00000000030A0161", GrpcCode.Ok)]
    [InlineData(200, "", GrpcCode.Internal)]
    [InlineData(200, "00000000020A05", GrpcCode.Internal)]
    [InlineData(200, "00000000030A", GrpcCode.Unavailable)]
    [InlineData(200, "0000400001", GrpcCode.ResourceExhausted)]
    [InlineData(404, "", GrpcCode.Unavailable)]
    internal async Task The_peer_learns_the_deadline_and_every_response_becomes_a_status(int http, string body, GrpcCode expected)
    {
        var (cancellation, timeout) = (TestContext.Current.CancellationToken, "");
        using var listener = Loopback.Listen();
        var (endpoint, sockets) = ((IPEndPoint)listener.LocalEndpoint, new AcceptedSockets(NullLoggerFactory.Instance));
        var options = new HttpHostOptions(endpoint, sockets, listen => listen.Protocols = HttpProtocols.Http2)
        {
            Application = app => app.Run(async context =>
            {
                await context.Request.Body.CopyToAsync(Stream.Null, cancellation);
                timeout = context.Request.Headers[GrpcTimeout.Header].ToString();
                (context.Response.StatusCode, context.Response.ContentType) = (http, "application/grpc");
                await context.Response.Body.WriteAsync(Convert.FromHexString(body), cancellation);
                context.Response.AppendTrailer(GrpcStatus.CodeHeader, "0");
            }),
        };
        await using var host = await HttpHost.StartAsync(options, cancellation);
        using var client = RpcWorld.NewClient();

        var call = client.CallAsync(new HostPort("127.0.0.1", endpoint.Port), Greet, new(), RpcWorld.Long, cancellation);
        sockets.Add(await listener.AcceptSocketAsync(cancellation));

        Assert.Equal((expected, "20000m"), ((await call).Status.Code, timeout));
    }
}
