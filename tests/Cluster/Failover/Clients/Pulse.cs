using System.Collections.Concurrent;
using System.Diagnostics;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>One client that writes all the time: when it succeeded, and which errors it saw.</summary>
internal sealed class Pulse : IAsyncDisposable
{
    private const int WritesToBeBack = 10;

    private readonly ConcurrentQueue<(long At, string? Error)> _outcomes = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    private Pulse(string name, Func<Pulse, CancellationToken, Task> run)
    {
        Name = name;
        _running = Task.Run(() => run(this, _stop.Token));
    }

    public string Name { get; }

    /// <summary>Repeats a write, which returns its error or null.</summary>
    public static Pulse Of(string name, Func<Task<string?>> write, int pauseMs = 2, Func<ValueTask>? end = null) =>
        new(name, async (pulse, stop) =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(pauseMs));
            while (!stop.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
            {
                pulse.Add(await write());
            }

            await (end?.Invoke() ?? ValueTask.CompletedTask);
        });

    /// <summary>Runs a program that prints a line for each write: "ok", or the error.</summary>
    public static Pulse Of(string name, string program, string[] arguments)
    {
        var process = Tool.Start(program, arguments);
        return new(name, async (pulse, stop) =>
        {
            var complaints = process.StandardError.ReadToEndAsync(CancellationToken.None);
            using (process)
            using (stop.Register(process.Kill))
            {
                while (await process.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
                {
                    pulse.Add(line == "ok" ? null : line);
                }

                pulse.Add($"it has ended: {await complaints}");
            }
        });
    }

    /// <summary>Waits until writes that end from now on succeed.</summary>
    public Task BeatsAsync()
    {
        var since = Stopwatch.GetTimestamp();
        return Eventually.See(
            $"{Name} writes", $"{WritesToBeBack} writes",
            () => Task.FromResult((Done: _outcomes.Count(each => each.At > since && each.Error is null),
                Last: _outcomes.LastOrDefault().Error)),
            seen => seen.Done >= WritesToBeBack, TimeSpan.FromSeconds(90));
    }

    /// <summary>The longest time between two successes, of which the second is after the timestamp.</summary>
    public TimeSpan PauseSince(long since)
    {
        var done = _outcomes.Where(each => each.Error is null).Select(each => each.At).ToList();
        return done.Zip(done.Skip(1)).Where(pair => pair.Second > since)
            .Max(pair => Stopwatch.GetElapsedTime(pair.First, pair.Second));
    }

    public List<string> ErrorsSince(long since) =>
        [.. _outcomes.Where(each => each.At > since).Select(each => each.Error).OfType<string>()];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private void Add(string? error) => _outcomes.Enqueue((Stopwatch.GetTimestamp(), error));
}
