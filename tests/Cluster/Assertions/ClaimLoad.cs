using System.Collections.Concurrent;
using System.Diagnostics;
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
    private long _longestPost;
    private long _longestRead;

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

    /// <summary>The longest that a client waited for a post to succeed, whatever it took.</summary>
    public TimeSpan LongestPost => TimeSpan.FromTicks(Interlocked.Read(ref _longestPost));

    /// <summary>As <see cref="LongestPost"/>, for a read of something that was acknowledged.</summary>
    public TimeSpan LongestRead => TimeSpan.FromTicks(Interlocked.Read(ref _longestRead));

    /// <summary>Ends it after what is under way.</summary>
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
            var body = await UntilItWorksAsync(client + number, HttpMethod.Post, "/v1/assertions", claim, took => Longest(ref _longestPost, took));
            if (body is null)
            {
                return;
            }

            var posted = new PostedClaim(JsonDocument.Parse(body).RootElement.GetProperty("id").GetString()!, claim);
            _acknowledged.Enqueue(posted);
            await UntilItWorksAsync(client + number + 1, HttpMethod.Get, $"/v1/assertions/{posted.Id}", null, took => Longest(ref _longestRead, took));
        }
    }

    /// <summary>One node after the other until one answers as it should; null if it was stopped before.</summary>
    private async Task<string?> UntilItWorksAsync(int first, HttpMethod method, string path, string? content, Action<long> took)
    {
        var began = Stopwatch.StartNew();
        for (var turn = first; !_isOver; turn++)
        {
            var (status, body) = await _cluster.SendAsync(1 + (turn % 3), method, path, content);
            if (status is HttpStatusCode.Created or HttpStatusCode.OK)
            {
                took(began.Elapsed.Ticks);
                return body;
            }
        }

        return null;
    }

    private static void Longest(ref long longest, long took)
    {
        for (var known = Interlocked.Read(ref longest); took > known; known = Interlocked.Read(ref longest))
        {
            Interlocked.CompareExchange(ref longest, took, known);
        }
    }
}
