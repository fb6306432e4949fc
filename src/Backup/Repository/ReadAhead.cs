using System.Runtime.CompilerServices;

namespace Trefoil.Backup.Repository;

/// <summary>Hides the latency of a store from a reader that needs its objects in order.</summary>
internal static class ReadAhead
{
    /// <summary>Yields each key with its read, which has ended. At most <paramref name="depth"/> are held at once.</summary>
    public static async IAsyncEnumerable<(TKey Key, Task<TValue> Read)> Over<TKey, TValue>(
        IEnumerable<TKey> keys, int depth, Func<TKey, CancellationToken, Task<TValue>> read,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var rest = keys.GetEnumerator();
        var reads = new Queue<(TKey Key, Task<TValue> Read)>();
        try
        {
            while (true)
            {
                while (reads.Count < depth && rest.MoveNext())
                {
                    reads.Enqueue((rest.Current, read(rest.Current, stop.Token)));
                }

                if (!reads.TryDequeue(out var next))
                {
                    yield break;
                }

                await ((Task)next.Read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                yield return next;
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(reads.Select(Task (pending) => pending.Read)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
