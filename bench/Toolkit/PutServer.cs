using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Trefoil.Toolkit;

/// <summary>A library's replicated log. Each process has three ports: the clients', and two for the library.</summary>
internal interface IReplicatedLog
{
    bool IsLeader { get; }

    Task StartAsync(string folder, int port, int[] all);

    Task AppendAsync(byte[] command, CancellationToken cancellation);
}

/// <summary>Answers etcd's gRPC call Put from a library's log, so that one client drives all contenders.</summary>
internal static class PutServer
{
    private const int GrpcHeaderBytes = 5;

    public static async Task RunAsync(IReplicatedLog log, string folder, int port, int[] all)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, port, listen => listen.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.Run(async context =>
        {
            if (context.Request.Path != PutClient.Path)
            {
                await context.Response.WriteAsync(log.IsLeader ? "leader" : "follower");
                return;
            }

            var request = new byte[(int)context.Request.ContentLength!];
            await context.Request.Body.ReadExactlyAsync(request);
            await log.AppendAsync(request[GrpcHeaderBytes..], context.RequestAborted);
            context.Response.ContentType = "application/grpc";
            context.Response.AppendTrailer("grpc-status", "0");
            context.Response.BodyWriter.GetSpan(GrpcHeaderBytes)[..GrpcHeaderBytes].Clear();
            context.Response.BodyWriter.Advance(GrpcHeaderBytes);
        });
        await log.StartAsync(folder, port, all);
        await app.RunAsync();
    }
}
