using Trefoil.Primitives;

namespace Trefoil.Cli.Connections;

/// <summary>How long commands wait for nodes. A machine under load must not look like a dead one.</summary>
internal static class Timeouts
{
    /// <summary>For one connection or reply.</summary>
    public static readonly TimeSpan Reply = TimeSpan.FromSeconds(15);

    /// <summary>For a reply that is optional: from a node already declared dead, or for a live display.</summary>
    public static readonly TimeSpan Glance = TimeSpan.FromSeconds(2);

    /// <summary>For nodes to start, or for a cluster to reach a state.</summary>
    public static readonly TimeSpan Progress = TimeSpan.FromMinutes(2);

    private static readonly RetrySchedule Polls =
        RetrySchedule.Every(TimeSpan.FromMilliseconds(100)) with { Deadline = Progress };

    /// <summary>Repeats an idempotent step until it reports no problem; returns the last problem on timeout.</summary>
    public static async Task<T?> RetryAsync<T>(Func<Task<T?>> step, TimeProvider time, CancellationToken cancellation)
        where T : class
    {
        for (var (attempt, start) = (1, time.GetTimestamp()); ; attempt++)
        {
            var problem = await step();
            if (problem is null || Polls.After(attempt, time.GetElapsedTime(start)) is not { } pause)
            {
                return problem;
            }

            await Task.Delay(pause, time, cancellation);
        }
    }
}
