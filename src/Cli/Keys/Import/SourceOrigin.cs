using System.Globalization;
using System.Net;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Asks the primary behind a source that is a replica for its offset. One caller at a time.</summary>
/// <remarks>The replica cannot know what it lacks, and takes a silent link for a working one for a minute.</remarks>
internal sealed class SourceOrigin(ReplicaLink link, ClusterClientOptions login, TimeProvider time) : IDisposable
{
    /// <summary>A longer chain of replicas is taken for a circle.</summary>
    private const int MostHops = 8;

    private readonly Dictionary<HostPort, SourceCalls> _primaries = [];

    /// <summary>The newest offset found from the source's <paramref name="info"/>, and why it is in doubt.</summary>
    public async Task<(long Offset, string? Doubt)> FindAsync(RespReply info, CancellationToken cancellation)
    {
        var (node, offset, doubt) = (link.Node, link.OffsetOf(info), (string?)null);
        for (var hops = 0; PrimaryOf(node, info) is { } primary; hops++)
        {
            var subject = Screen.Safe($"{node} is a replica of {primary}");
            if (info.Field("master_link_status") != "up" || hops == MostHops)
            {
                doubt ??= $"{subject}, and its link is down";
            }

            var calls = CallsTo(primary);
            var reply = hops == MostHops ? null : await calls.TryCallAsync(SourceCalls.Replication, cancellation);
            if (reply is null || reply.IsError)
            {
                var why = Screen.Safe(reply?.Text ?? calls.Failure).TrimEnd('.');
                return (offset, doubt ?? $"{subject}, which does not answer INFO to the same login: {why}");
            }

            if (link.TryOffsetOf(reply) is not { } newer)
            {
                return (offset, doubt ?? $"{subject}, which has another history of writes");
            }

            (node, info, offset) = (primary, reply, Math.Max(offset, newer));
        }

        return (offset, doubt);
    }

    public void Dispose()
    {
        foreach (var calls in _primaries.Values)
        {
            calls.Dispose();
        }
    }

    /// <summary>Null for a primary. A loopback address means the replica's machine, and not this one.</summary>
    private static HostPort? PrimaryOf(HostPort node, RespReply info)
    {
        if (!int.TryParse(info.Field("master_port"), CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        var host = info.Field("master_host");
        return new(IsLoopback(host) && !IsLoopback(node.Host) ? node.Host : host, port);
    }

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private SourceCalls CallsTo(HostPort primary) =>
        _primaries.TryGetValue(primary, out var calls) ? calls : _primaries[primary] = new(primary, login, time);
}
