namespace Trefoil.KeyValue.Cluster;

/// <summary>One client's state in <see cref="ParkedCommands"/>.</summary>
internal sealed class Parking
{
    /// <summary>The timestamp at which its parked commands fail; 0 if none of its current batch has waited.</summary>
    public long Until { get; set; }

    /// <summary>Continuations may run inline only if they do no more than enqueue.</summary>
    public TaskCreationOptions Completions { get; set; } = TaskCreationOptions.RunContinuationsAsynchronously;
}

/// <summary>Commands that wait, as if not yet sent, until released to retry or timed out. Thread-safe.</summary>
/// <remarks>A command that is parked again keeps its deadline, which the rest of its batch shares.</remarks>
internal sealed class ParkedCommands
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<(long Until, long Number), TaskCompletionSource> _parked = [];
    private long _number;

    /// <summary>The longest wait, after which a command gets <c>CLUSTERDOWN The cluster is down</c>.</summary>
    public static TimeSpan MaxWait { get; } = TimeSpan.FromSeconds(3);

    /// <summary>Returns the task that the client's command must await; null if it has timed out.</summary>
    public Task? Park(Parking client, TimeProvider time)
    {
        var now = time.GetTimestamp();
        if (client.Until == 0)
        {
            client.Until = now + (long)(MaxWait.TotalSeconds * time.TimestampFrequency);
        }

        if (now >= client.Until)
        {
            return null;
        }

        var source = new TaskCompletionSource(client.Completions);
        lock (_lock)
        {
            _parked.Add((client.Until, _number++), source);
        }

        return source.Task;
    }

    /// <summary>Releases all commands to retry, oldest first.</summary>
    public void Release() => Release(long.MaxValue);

    /// <summary>Called periodically. Releases the commands whose deadline has passed.</summary>
    public void Tick(long now) => Release(now);

    private void Release(long until)
    {
        var due = new List<TaskCompletionSource>();
        lock (_lock)
        {
            while (_parked.Count > 0 && _parked.First() is var (key, source) && key.Until <= until)
            {
                _parked.Remove(key);
                due.Add(source);
            }
        }

        due.ForEach(static source => source.TrySetResult());
    }
}
