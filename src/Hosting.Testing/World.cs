using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Hosting.Testing;

/// <summary>Virtual time, its events, and the randomness of one seed.</summary>
internal sealed class World(int seed, Action<string>? trace)
{
    private readonly PriorityQueue<Action, (TimeSpan At, long Serial)> _events = new();
    private long _serial;

    public Prng Random { get; } = new((ulong)seed);

    public TimeSpan Now { get; private set; }

    public bool IsTracing => trace is not null;

    public void Trace(string text) =>
        trace?.Invoke(string.Create(CultureInfo.InvariantCulture, $"{Now.TotalSeconds,8:F3} {text}"));

    public TimeSpan Milliseconds(double least, double most) =>
        Random.Between(TimeSpan.FromMilliseconds(least), TimeSpan.FromMilliseconds(most));

    public void After(TimeSpan delay, Action action) =>
        _events.Enqueue(action, (delay > TimeSpan.Zero ? Now + delay : Now, _serial++));

    public void RunFor(TimeSpan duration)
    {
        var end = Now + duration;
        while (_events.TryPeek(out var action, out var when) && when.At <= end)
        {
            _events.Dequeue();
            Now = when.At;
            action();
        }

        Now = end;
    }
}
