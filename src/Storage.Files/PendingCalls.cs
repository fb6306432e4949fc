namespace Trefoil.Storage.Files;

/// <summary>The calls to a disk that have not returned, so that another thread can tell when it hangs. Thread-safe.</summary>
/// <remarks>
/// A call ages only through <see cref="Advance"/>. So the time for which the whole process stood still does not count.
/// </remarks>
internal sealed class PendingCalls
{
    /// <summary>A call with much data gets more time: as much as a slow disk needs for it.</summary>
    private const double SlowBytesPerSecond = 32 << 20;

    private readonly Lock _lock = new();
    private readonly List<Call> _calls = [];
    private TimeSpan _now;

    /// <summary>Registers a call that writes or syncs so many bytes, until the result is disposed.</summary>
    public Call Begin(string path, long bytes = 0)
    {
        lock (_lock)
        {
            var call = new Call(this, path, _now + TimeSpan.FromSeconds(bytes / SlowBytesPerSecond));
            _calls.Add(call);
            return call;
        }
    }

    /// <summary>Ages all calls. Returns the path of the oldest that is more than <paramref name="limit"/> late.</summary>
    public string? Advance(TimeSpan elapsed, TimeSpan limit)
    {
        lock (_lock)
        {
            _now += elapsed;
            return _calls.Find(call => _now - call.Due > limit).Path;
        }
    }

    private void End(Call call)
    {
        lock (_lock)
        {
            _calls.Remove(call);
        }
    }

    internal readonly record struct Call(PendingCalls? Owner, string Path, TimeSpan Due) : IDisposable
    {
        public void Dispose() => Owner?.End(this);
    }
}
