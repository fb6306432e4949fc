using System.Text.Json;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Node.Overview;

namespace Trefoil.Cli.Top;

/// <summary>Fetches overviews from one node or gateway, and after a failure from the next member.</summary>
internal sealed class OverviewSource(Uri given, ServerAccess access, TimeProvider time) : IDisposable
{
    private readonly Queue<Uri> _others = [];
    private AssertClient _client = new(given, time, access);

    /// <summary>The last overview as received, including fields unknown to this release.</summary>
    public byte[] Json { get; private set; } = [];

    public async Task<(ClusterOverview? Overview, CliFailure? Failure)> AskAsync(TimeSpan patience, CancellationToken cancellation)
    {
        var (overview, failure) = await FetchAsync(patience, cancellation);
        if (overview is not null)
        {
            // Credentials that were given for https are never sent in plaintext.
            _others.Clear();
            overview.Nodes.OrderBy(node => node.Id == overview.Self).ThenByDescending(node => node.Reachable)
                .Select(node => Uri.TryCreate(node.Api, UriKind.Absolute, out var url) ? url : null).OfType<Uri>()
                .Where(url => url.Scheme == "https" || url.Scheme == given.Scheme).Append(given).Distinct()
                .ToList().ForEach(_others.Enqueue);
        }
        else if (_others.TryDequeue(out var next))
        {
            _others.Enqueue(next);
            _client.Dispose();
            _client = new(next, time, access);
        }

        return (overview, failure);
    }

    public void Dispose() => _client.Dispose();

    private async Task<(ClusterOverview?, CliFailure?)> FetchAsync(TimeSpan patience, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            (Json, var failure) = await _client.SendAsync("/v1/overview", null, "", either.Token);
            return failure is not null ? (null, failure)
                : (JsonSerializer.Deserialize(Json, OverviewJson.Default.ClusterOverview) ?? throw new JsonException(), null);
        }
        catch (JsonException)
        {
            return (null, _client.Strange("something that is not an overview"));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (null, CliFailure.Unreachable($"{_client.Node.Authority} did not respond within {patience.TotalSeconds:0} s."));
        }
    }
}
