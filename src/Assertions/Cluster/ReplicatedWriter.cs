using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Cluster;

/// <summary>The outcome of a replicated write.</summary>
/// <param name="Result">The local store's result. Nothing was sent to peers unless it accepted the write.</param>
/// <param name="At">The write's newest acceptance time.</param>
/// <param name="IsEnough">False if it is stored on fewer nodes than requested; it will reach the others later.</param>
public sealed record WriteOutcome(PostResult Result, HybridTime At, bool IsEnough);

/// <summary>Writes to this node's ranges, on the local disk and the other owners in parallel, until enough copies
/// exist.</summary>
/// <remarks><paramref name="send"/> sends records to a member, as hints if it names another member, and yields true
/// once they are durable there. <paramref name="time"/> is used for deadlines.</remarks>
public sealed class ReplicatedWriter(AssertionService service, Func<ClusterPeer, NodeId, IReadOnlyList<Record>, Task<bool>> send, TimeProvider time)
{
    /// <summary>How long a write waits without any answer before other members are sent hints.</summary>
    private static readonly TimeSpan HintDelay = TimeSpan.FromSeconds(2);

    /// <summary>Called for each owner that is not sent a write because it is dead.</summary>
    internal Action<NodeId>? Skipped { get; init; }

    /// <summary>Whether the copies that a level requires can be made now. If not, nothing should be stored.</summary>
    public static bool CanReach(ClusterMap map, AckLevel level, RangeWrite write)
    {
        ArgumentNullException.ThrowIfNull(map);
        ArgumentNullException.ThrowIfNull(write);
        if (map.MinCopies > 1 && !map.Peers.Any(peer => peer is { IsAlive: true, KeepsAssertions: true }))
        {
            return false;
        }

        if (write.Range is not { Owners.Count: > 0 } range)
        {
            return level != AckLevel.One;
        }

        return level == AckLevel.All
            ? range.Owners.All(owner => !owner.IsServing || owner.Node == map.Self || map.Find(owner.Node) is { IsAlive: true })
            : 1 + map.Peers.Count(peer => peer is { IsAlive: true, KeepsAssertions: true }) >= AckLevels.CopiesOf(level, Math.Max(1, range.Serving));
    }

    /// <summary>Stores and replicates until every range has its copies, no more are possible, or time is up.</summary>
    public async Task<WriteOutcome> WriteAsync(ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, TimeSpan within, CancellationToken aborted)
    {
        ArgumentNullException.ThrowIfNull(map);
        ArgumentNullException.ThrowIfNull(writes);
        List<Record> records = [];
        var storing = service.WriteAsync((clock, made) =>
        {
            foreach (var write in writes)
            {
                write.Make(clock, made);
            }

            records = made;
        });
        if (storing.IsCompletedSuccessfully && storing.Result.Result is not PostResult.Stored)
        {
            return new WriteOutcome(storing.Result.Result, storing.Result.At, IsEnough: false);
        }

        var write = new ClaimWrite(map, level, writes, records);
        List<(ClaimCopy Copy, Task<bool> IsStored)> sent = [];
        Send(write.Begin(), sent);
        var (result, at) = await storing;
        if (result is not PostResult.Stored)
        {
            return new WriteOutcome(result, at, IsEnough: false);
        }

        foreach (var owner in write.SkippedOwners)
        {
            Skipped?.Invoke(owner);
        }

        Send(write.Stored(), sent);
        if (!write.IsDecided)
        {
            await AwaitCopiesAsync(write, sent, within, aborted);
        }

        return new WriteOutcome(result, at, write.IsEnough);
    }

    private async Task AwaitCopiesAsync(
        ClaimWrite write, List<(ClaimCopy Copy, Task<bool> IsStored)> sent, TimeSpan within, CancellationToken aborted)
    {
        using var deadline = new CancellationTokenSource(within, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, aborted);
        while (!write.IsDecided)
        {
            try
            {
                await Task.WhenAny(sent.Select(each => each.IsStored)).WaitAsync(HintDelay, time, ended.Token);
            }
            catch (TimeoutException)
            {
                Send(write.Stalled(), sent);
                continue;
            }
            catch (OperationCanceledException)
            {
                write.Expire();
                return;
            }

            var index = sent.FindIndex(each => each.IsStored.IsCompleted);
            var (copy, isStored) = sent[index];
            sent.RemoveAt(index);
            Send(write.Answered(copy, await isStored), sent);
        }
    }

    private void Send(List<ClaimCopy> copies, List<(ClaimCopy Copy, Task<bool> IsStored)> sent)
    {
        foreach (var copy in copies)
        {
            sent.Add((copy, send(copy.To, copy.HintFor, copy.Records)));
        }
    }
}
