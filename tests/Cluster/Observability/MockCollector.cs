using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Trefoil.Cluster.Harness;
using Trefoil.Http;

namespace Trefoil.Cluster.Observability;

/// <summary>An OTLP/HTTP collector on loopback that keeps the latest export of each service.</summary>
internal sealed class MockCollector : IAsyncDisposable
{
    private readonly IPEndPoint _endpoint = new(IPAddress.Loopback, Ports.Take());
    private readonly ConcurrentDictionary<string, Export> _latest = [];
    private HttpHost? _host;

    public string Url => $"http://{_endpoint}";

    public async Task StartAsync() => _host = await HttpHost.StartAsync(
        new(_endpoint, new HttpLimits().Transport(new()), _ => { }) { Application = app => app.Run(TakeAsync) },
        CancellationToken.None);

    public Export? Latest(string service) => _latest.GetValueOrDefault(service);

    public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>The values at a path of protobuf field numbers: bytes, or 64 bits.</summary>
    public static IEnumerable<object> Fields(object message, params int[] path)
    {
        List<object> found = [];
        for (var input = ((ByteString)message).CreateCodedInput(); input.ReadTag() is > 0 and var tag;)
        {
            object value = WireFormat.GetTagWireType(tag) switch
            {
                WireFormat.WireType.LengthDelimited => input.ReadBytes(),
                WireFormat.WireType.Fixed64 => input.ReadFixed64(),
                WireFormat.WireType.Fixed32 => (ulong)input.ReadFixed32(),
                _ => input.ReadUInt64(),
            };
            found.AddRange(WireFormat.GetTagFieldNumber(tag) != path[0] ? []
                : path.Length == 1 ? [value] : Fields(value, path[1..]));
        }

        return found;
    }

    private static string Text(object message, params int[] path) =>
        ((ByteString)Fields(message, path).Single()).ToStringUtf8();

    private async Task TakeAsync(HttpContext context)
    {
        var body = await ByteString.FromStreamAsync(context.Request.Body);
        var service = Fields(body, 1, 1, 1).Single(attribute => Text(attribute, 1) == "service.name");
        _latest[Text(service, 2, 1)] = new(
            context.Request.Path, context.Request.Headers.Authorization,
            Fields(body, 1, 2, 2).ToDictionary(metric => Text(metric, 1)));
    }

    /// <summary>One request, with its <c>Metric</c> messages by name.</summary>
    public sealed record Export(string? Path, string? Authorization, Dictionary<string, object> Metrics);
}
