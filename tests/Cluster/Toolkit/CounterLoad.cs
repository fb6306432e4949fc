using System.Collections.Concurrent;
using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

/// <summary>Adds 1 and reads through every process of the counter sample, and checks the history.</summary>
internal sealed class CounterLoad : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Call> _calls = [];
    private readonly Task _running;
    private long _clock;

    public CounterLoad(List<SampleProcess> processes) => _running = Task.WhenAll(
        from process in processes
        from isAdd in new[] { true, true, false }
        select Task.Run(() => RunAsync(process, isAdd)));

    /// <summary>The calls that a process has answered with an error.</summary>
    public ConcurrentQueue<string> Errors { get; } = [];

    /// <summary>Until each of these has answered additions that began after now.</summary>
    public Task AwaitAddsAsync(IEnumerable<SampleProcess> processes)
    {
        var since = Interlocked.Read(ref _clock);
        return Task.WhenAll(processes.Select(process => Eventually.See(
            $"additions at {process.Port}", "20",
            () => Task.FromResult(_calls.Count(call =>
                call is { IsAdd: true, Value: not null } && call.At == process && call.Began > since)),
            count => count >= 20, SeededNodes.Deadline)));
    }

    /// <summary>For a counter, these conditions are linearizability.</summary>
    public async Task CheckAsync()
    {
        await _stop.CancelAsync();
        await _running;
        var done = _calls.Where(call => call.Value is not null)
            .OrderBy(call => call.Value).ThenBy(call => !call.IsAdd).ThenBy(call => call.Began).ToList();
        var unknown = _calls.Where(call => call.Value is null).Select(call => call.Began).Order().ToList();
        var (adds, lastAdd, latestBegin) = (0L, 0L, 0L);
        foreach (var call in done)
        {
            Assert.True(call.Ended > latestBegin, $"{call} ended before a call with a lower value began");
            Assert.True(!call.IsAdd || call.Value > lastAdd, $"{call} repeats a value, so an addition was lost");
            (adds, lastAdd) = call.IsAdd ? (adds + 1, call.Value!.Value) : (adds, lastAdd);
            Assert.True(call.Value - adds <= ~unknown.BinarySearch(call.Ended), $"{call} counts an addition twice");
            latestBegin = Math.Max(latestBegin, call.Began);
        }

        Assert.Contains(done, call => call is { IsAdd: false, Value: > 0 });
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
        _http.Dispose();
    }

    private async Task RunAsync(SampleProcess process, bool isAdd)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!_stop.IsCancellationRequested && await pace.WaitForNextTickAsync())
        {
            var (began, value, mayHaveRun) = (Interlocked.Increment(ref _clock), (long?)null, isAdd);
            try
            {
                // HttpClient silently repeats a request without a body if its connection breaks.
                using var body = new StringContent("once");
                using var response = await (isAdd
                    ? _http.PostAsync($"{process.Url}/add/1", body, _stop.Token)
                    : _http.GetAsync(process.Url, _stop.Token));
                var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
                value = long.Parse(text, CultureInfo.InvariantCulture);
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException
                or System.Net.Sockets.SocketException)
            {
                if (error is HttpRequestException { StatusCode: { } status })
                {
                    Errors.Enqueue($"{status} at {process.Port}");
                }

                mayHaveRun &= error is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            }

            if (value is not null || mayHaveRun)
            {
                _calls.Enqueue(new(process, isAdd, began, Interlocked.Increment(ref _clock), value));
            }
        }
    }

    /// <summary>Without a value, its outcome is unknown.</summary>
    private sealed record Call(SampleProcess At, bool IsAdd, long Began, long Ended, long? Value);
}
