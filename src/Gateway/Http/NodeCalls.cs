using System.Net;
using System.Net.Sockets;
using Trefoil.Gateway.Upstreams;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway.Http;

/// <summary>The result of a probe: status and body, or a null status and the reason.</summary>
internal readonly record struct ProbeResult(HostPort Node, int? Status, string Text)
{
    /// <summary>No connection could be opened.</summary>
    public bool IsClosed { get; init; }
}

/// <summary>Sends requests to nodes: selects the node, tracks outcomes and hedges slow reads. <paramref name="probe"/>
/// is a path that even a busy node answers at once. <paramref name="tls"/> is null for plaintext.</summary>
internal sealed class NodeCalls(string probe, Prng random, Deadlines deadlines, TlsDialer? tls) : IDisposable
{
    private static readonly RetrySchedule Pauses = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500));

    /// <summary>The time in which a live node answers a trivial request.</summary>
    public static readonly TimeSpan ForProbe = TimeSpan.FromSeconds(1);

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        ActivityHeadersPropagator = null, // identity travels as the client gave it
        ConnectCallback = (to, cancellation) => Descriptors.MayConnect()
            ? TlsDialer.ConnectAsync(tls, to, cancellation)
            : throw new SocketException((int)SocketError.TooManyOpenSockets),
        ConnectTimeout = TimeSpan.FromSeconds(1),
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
        UseCookies = false,
        UseProxy = false,
    });

    private readonly Lock _lock = new();
    private readonly Circuits _circuits = new(random); // these five under _lock
    private readonly Dictionary<HostPort, Task<ProbeResult>> _probes = [];
    private readonly AnswerTimes _times = new();
    private readonly ExtraBudget _retries = new(share: 0.2, first: 10, most: Circuit.MostPending); // all that is under way to a node may fail with it
    private readonly ExtraBudget _hedges = new(share: 0.05, first: 5, most: 5);
    private long _retried;
    private long _hedged;

    public long Retried => Interlocked.Read(ref _retried);

    public long Hedged => Interlocked.Read(ref _hedged);

    /// <summary>The number of nodes whose circuit breaker is open.</summary>
    public int Open
    {
        get
        {
            lock (_lock)
            {
                return _circuits.CountOpen(deadlines.Now);
            }
        }
    }

    /// <summary>Requests that no node has answered yet.</summary>
    public int Pending
    {
        get
        {
            lock (_lock)
            {
                return _circuits.CountPending();
            }
        }
    }

    /// <summary>Forgets removed nodes, and records which ones are considered dead.</summary>
    public void Keep(IReadOnlyCollection<HostPort> nodes, IReadOnlyCollection<HostPort> dead)
    {
        lock (_lock)
        {
            _circuits.Keep(nodes, dead);
            _probes.Clear();
        }
    }

    /// <summary>Credits one request to the retry and hedging budgets.</summary>
    public void Begin()
    {
        lock (_lock)
        {
            _retries.Earn();
            _hedges.Earn();
        }
    }

    /// <summary>The backoff before the next attempt; null if the retry budget is spent.</summary>
    public TimeSpan? TryRetry(int failures)
    {
        lock (_lock)
        {
            if (!_retries.TrySpend())
            {
                return null;
            }

            _retried++;
            return Pauses.Jittered(failures, random);
        }
    }

    /// <summary>A last resort: a node that is considered dead may still be reachable.</summary>
    public HostPort? ChooseDead(IReadOnlyList<HostPort> among)
    {
        lock (_lock)
        {
            return _circuits.ChooseDead(among);
        }
    }

    public HostPort? Choose(IReadOnlyList<HostPort> among)
    {
        lock (_lock)
        {
            return _circuits.Choose(among, deadlines.Now);
        }
    }

    /// <summary>A hedged read: tries a second node if the first is unusually slow. The first response wins.</summary>
    public async Task<Attempt> AskReadAsync(HostPort node, Func<IReadOnlyList<HostPort>> others, NodeRequest request, TimeSpan most)
    {
        var first = new Attempt(node, request.Gone);
        var asking = AskAsync(first, request, most);
        if (SlowAfter() is not { } slow)
        {
            return await asking;
        }

        var isSlow = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (deadlines.After(slow, isSlow.SetResult))
        {
            if (await Task.WhenAny(asking, isSlow.Task) == asking)
            {
                return first;
            }
        }

        if (Choose(others()) is not { } other || !TryHedge())
        {
            return await asking;
        }

        var second = new Attempt(other, request.Gone);
        var askingToo = AskAsync(second, request, most);
        var winner = await await Task.WhenAny(asking, askingToo);
        var loser = winner == first ? second : first;
        if (winner.Answer is not null)
        {
            loser.GiveUp();
        }

        await (loser == first ? asking : askingToo);
        (winner, loser) = winner.Answer is null ? (loser, winner) : (winner, loser);
        loser.Dispose();
        return winner;
    }

    /// <summary>Sends a request to one node and returns once its answer has begun. <paramref name="most"/>
    /// limits the time from the end of the request to the start of the response; exceeding it is a node
    /// failure.</summary>
    public Task<Attempt> AskAsync(HostPort node, NodeRequest request, TimeSpan most) => AskAsync(new Attempt(node, request.Gone), request, most);

    /// <summary>Ends the attempt if its node stops answering probes, until the result is disposed.</summary>
    public SilenceWatch Watch(Attempt attempt) => new(deadlines, () => IsThereAsync(attempt.Node), attempt.BeLate);

    /// <summary>Requests a path that the node answers at once.</summary>
    public Task<ProbeResult> ProbeAsync(HostPort node, string path) => ProbeAsync(node, path, [], ForProbe);

    /// <summary>Requests a path, with a timeout of <paramref name="most"/>.</summary>
    public async Task<ProbeResult> ProbeAsync(
        HostPort node, string path, KeyValuePair<string, string>[] headers, TimeSpan most)
    {
        using var attempt = new Attempt(node, CancellationToken.None);
        using var late = deadlines.After(most, attempt.BeLate);
        using var message = new HttpRequestMessage(HttpMethod.Get, $"http://{node}{path}");
        Array.ForEach(headers, header => message.Headers.TryAddWithoutValidation(header.Key, header.Value));
        try
        {
            var answer = attempt.Answer = await _http.SendAsync(message, attempt.Ended);
            return new(node, (int)answer.StatusCode, await answer.Content.ReadAsStringAsync(attempt.Ended));
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            attempt.Fail(error);
            return new(node, null, attempt.Failure) { IsClosed = !attempt.WasSent };
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<Attempt> AskAsync(Attempt attempt, NodeRequest request, TimeSpan most)
    {
        var began = deadlines.Now;
        Deadlines.Deadline? late = null;
        Note(attempt.Node, circuit => circuit.Begin());
        using var watch = Watch(attempt);
        try
        {
            var message = request.To(attempt.Node, sent: () => late = deadlines.After(most, attempt.BeLate));
            attempt.Answer = await _http.SendAsync(message, attempt.Ended);
            late?.Dispose();
            await NodeAnswer.HoldAsync(attempt, request);
            Note(
                attempt.Node, attempt.MetHungDisk ? circuit => circuit.Fail(deadlines.Now) : circuit => circuit.Succeed());
            if (request.IsRead)
            {
                Observe(began);
            }
        }
        catch (Exception error)
        {
            attempt.Fail(error);
            var isNodes = attempt.IsLate || (request.ClientFault is null && !attempt.Ended.IsCancellationRequested);
            Note(attempt.Node, isNodes ? circuit => circuit.Fail(deadlines.Now) : circuit => circuit.GiveUp());
            if (error is not (HttpRequestException or IOException or OperationCanceledException))
            {
                throw;
            }
        }
        finally
        {
            late?.Dispose();
        }

        return attempt;
    }

    /// <summary>Any status counts, since a frozen or partitioned node does not respond at all.</summary>
    private async Task<bool> IsThereAsync(HostPort node) => (await SharedProbe(node)).Status is not null;

    /// <summary>All requests that wait for a node share one probe, so probes do not add to its overload.</summary>
    private Task<ProbeResult> SharedProbe(HostPort node)
    {
        lock (_lock)
        {
            return _probes.GetValueOrDefault(node) is { IsCompleted: false } running
                ? running
                : _probes[node] = Task.Run(() => ProbeAsync(node, probe));
        }
    }

    private void Note(HostPort node, Action<Circuit> what)
    {
        lock (_lock)
        {
            what(_circuits.Of(node));
        }
    }

    private void Observe(TimeSpan began)
    {
        lock (_lock)
        {
            _times.Observe(deadlines.Now - began, deadlines.Now);
        }
    }

    private TimeSpan? SlowAfter()
    {
        lock (_lock)
        {
            return _times.Percentile95(deadlines.Now);
        }
    }

    private bool TryHedge()
    {
        lock (_lock)
        {
            var may = _hedges.TrySpend();
            _hedged += may ? 1 : 0;
            return may;
        }
    }
}
