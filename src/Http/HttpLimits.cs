using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Trefoil.Http;

/// <summary>Limits on the connections and bodies of each HTTP port, a node's or a gateway's.</summary>
internal sealed record HttpLimits
{
    public const long DefaultBodyMemory = 256 << 20;
    public const int DefaultWriteBytes = 32 << 20;
    public const int DefaultBatchBytes = 16 << 20;

    /// <summary>A body that arrives more slowly on average is refused, so that it cannot hold memory for long.</summary>
    public const int SlowestBytesPerSecond = 16 << 10;

    /// <summary>Queries come percent-encoded in the URL. The 1024 agents of <c>trust</c> take 78 KiB of it.</summary>
    private const int RequestLineBytes = 128 << 10;

    /// <summary>Per connection. With the default of 1 MiB, uploads exhaust the buffer pool and make garbage.</summary>
    private const int ReadAheadBytes = 64 << 10;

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
    public int MaxWriteBytes { get; init; } = DefaultWriteBytes;

    /// <summary>The longest batch of claims.</summary>
    public int MaxBatchBytes { get; init; } = DefaultBatchBytes;

    /// <summary><see cref="BodyMemory"/> as configured; null: derived.</summary>
    public long? MaxBodyMemory { get; init; }

    /// <summary>Null for a port that closes at once.</summary>
    public ConnectionDrain? Drain { get; init; }

    /// <summary>What the bodies are a part of; null in a gateway that is no node.</summary>
    public WorkingMemory? Memory { get; init; }

    /// <summary>What the longest body takes while its buffer doubles.</summary>
    public long MinBodyMemory => 3L * Math.Max(MaxWriteBytes, MaxBatchBytes);

    /// <summary>Bytes that all bodies on one port may take together.</summary>
    public long BodyMemory => MaxBodyMemory
        ?? Math.Min(Math.Max(DefaultBodyMemory, MinBodyMemory), GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    /// <summary>A share for the bodies of one more port.</summary>
    public MemoryShare NewBodyShare() => Memory?.ForBodies(BodyMemory)
        ?? new(Math.Min(BodyMemory, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));

    public void Apply(KestrelServerLimits limits)
    {
        limits.MinRequestBodyDataRate = new(SlowestBytesPerSecond, TimeSpan.FromMilliseconds(UploadGraceMs));
        limits.MaxRequestLineSize = RequestLineBytes;
    }

    /// <summary>The transport that enforces <see cref="MaxConnections"/>.</summary>
    public IConnectionListenerFactory Transport(SocketConnectionFactoryOptions? sockets)
    {
        sockets ??= new();
        sockets.MaxReadBufferSize = ReadAheadBytes;
        return new ClientListener(sockets, Refusal, MaxConnections) { Until = Drain?.Begun };
    }
}
