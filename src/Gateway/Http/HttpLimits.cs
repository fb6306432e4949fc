using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Trefoil.KeyValue.Transport;
using Trefoil.TimeSeries.Http;

namespace Trefoil.Gateway.Http;

/// <summary>Limits on the connections and bodies of each HTTP port, a node's or a gateway's.</summary>
internal sealed record HttpLimits
{
    public const long DefaultBodyMemory = 256 << 20;

    private const int SlowestBytesPerSecond = 16 << 10;

    // `error` is what clients of InfluxDB show; the other fields are those of a problem.
    private const string RefusalBody = """
        {"type":"urn:trefoil:problem:busy","title":"Too many connections.","status":503,"code":"busy",
        "error":"too many connections: retry, or raise max_http_connections or the server's limit of open files"}
        """;

    private static readonly byte[] Refusal = Encoding.ASCII.GetBytes(
        "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nConnection: close\r\n"
        + $"Content-Type: application/json\r\nContent-Length: {RefusalBody.Length}\r\n\r\n{RefusalBody}");

    public int MaxConnections { get; init; } = 10_000;

    /// <summary>How long a request body may take before its average rate is checked.</summary>
    public int UploadGraceMs { get; init; } = 10_000;

    /// <summary>The longest write of points.</summary>
    public int MaxWriteBytes { get; init; } = RepeatedRequests.MaxBodyBytes;

    /// <summary>The longest batch of claims.</summary>
    public int MaxBatchBytes { get; init; } = 16 << 20;

    /// <summary><see cref="BodyMemory"/> as configured; null: derived.</summary>
    public long? MaxBodyMemory { get; init; }

    /// <summary>What the longest body takes while its buffer doubles.</summary>
    public long MinBodyMemory => 3L * Math.Max(MaxWriteBytes, MaxBatchBytes);

    /// <summary>Bytes that all bodies on one port may take together.</summary>
    public long BodyMemory => MaxBodyMemory
        ?? Math.Min(Math.Max(DefaultBodyMemory, MinBodyMemory), GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    /// <summary>Sets Kestrel's limits and returns the transport that enforces the rest.</summary>
    public IConnectionListenerFactory Apply(KestrelServerLimits limits, SocketConnectionFactoryOptions sockets)
    {
        limits.MinRequestBodyDataRate = new(SlowestBytesPerSecond, TimeSpan.FromMilliseconds(UploadGraceMs));
        limits.MaxConcurrentConnections = null;
        return new ClientListener(sockets, Refusal, MaxConnections);
    }
}
