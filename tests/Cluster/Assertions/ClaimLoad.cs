using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Assertions;

/// <summary>Clients that post and read until they are stopped, and go to another node when one fails: what applications do behind a load balancer.</summary>
internal sealed class ClaimLoad
{
    private const int Clients = 4;
    private static TimeSpan Pace => TimeSpan.FromMilliseconds(Soak.Times(100, 1));
    private readonly ConcurrentQueue<PostedClaim> _acknowledged = new();
    private readonly ClaimCluster _cluster;
    private readonly Task[] _work;
    private volatile bool _isOver;

    /// <summary>Starts.</summary>
    /// <param name="cluster">Whom to ask.</param>
    /// <param name="round">No other load of the test has this number.</param>
    public ClaimLoad(ClaimCluster cluster, int round)
    {
        _cluster = cluster;
        _work = [.. Enumerable.Range(0, Clients).Select(client => Task.Run(() => WorkAsync((round * Clients) + client)))];
    }

    /// <summary>What was acknowledged.</summary>
    public IReadOnlyCollection<PostedClaim> Acknowledged => _acknowledged;

    /// <summary>Waits for further acknowledged claims.</summary>
    public Task AwaitProgressAsync()
    {
        var wanted = _acknowledged.Count + (2 * Clients);
        return Eventually.See(
            "the load", $"{wanted} claims", () => Task.FromResult(_acknowledged.Count), count => count >= wanted,
            TestCluster.DefaultDeadline);
    }

    /// <summary>Ends it, and fails unless every request that was begun has succeeded.</summary>
    public async Task StopAsync()
    {
        _isOver = true;
        await Task.WhenAll(_work);
    }

    private async Task WorkAsync(int client)
    {
        var random = new Random(client);
        using var pace = new PeriodicTimer(Pace);
        for (var number = 0; !_isOver && await pace.WaitForNextTickAsync(); number++)
        {
            var claim = PostedClaim.Make(client, number, random);
            var body = await UntilItWorksAsync(client + number, HttpMethod.Post, "/v1/assertions", claim);
            var posted = new PostedClaim(JsonElement.Parse(body).GetProperty("id").GetString()!, claim);
            _acknowledged.Enqueue(posted);
            await UntilItWorksAsync(client + number + 1, HttpMethod.Get, $"/v1/assertions/{posted.Id}", null);
        }
    }

    /// <summary>Asks one node after the other until one succeeds.</summary>
    private async Task<string> UntilItWorksAsync(int turn, HttpMethod method, string path, string? content) =>
        (await Eventually.See(
            $"{method} {path}", "success", () => _cluster.SendAsync(1 + (turn++ % 3), method, path, content),
            answer => answer.Status is HttpStatusCode.Created or HttpStatusCode.OK, TestCluster.DefaultDeadline)).Body;
}
