using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc.Barriers;

namespace Trefoil.Assertions.Cluster;

/// <summary>The outcome of a replicated write.</summary>
/// <param name="Result">The local store's result. Nothing was sent to peers unless it accepted the write.</param>
/// <param name="At">The write's newest acceptance time.</param>
/// <param name="IsEnough">False if it is stored on fewer nodes than requested; it will reach the others later.</param>
internal sealed record WriteOutcome(PostResult Result, HybridTime At, bool IsEnough);

/// <summary>Writes to this node's ranges, on the local disk and the other owners in parallel, until enough copies
/// exist.</summary>
internal sealed class ReplicatedWriter
{
    /// <summary>How long a write waits without any answer before other members are sent hints.</summary>
    private static readonly TimeSpan HintDelay = TimeSpan.FromSeconds(1.5);

    private readonly AssertionService _service;
    private readonly BarrierDriver _barriers;
    private readonly Func<ClaimCopy, WriteTag?, Task<ulong?>> _send;
    private readonly Func<ClusterMap> _newestMap;
    private readonly TimeProvider _time;

    /// <summary><paramref name="send"/> yields the argument of <see cref="ClaimWrite.Answered"/>.</summary>
    public ReplicatedWriter(
        AssertionService service, BarrierDriver barriers, Func<ClaimCopy, WriteTag?, Task<ulong?>> send,
        Func<ClusterMap> newestMap, TimeProvider time) =>
        (_service, _barriers, _send, _newestMap, _time) = (service, barriers, send, newestMap, time);

    /// <summary>Called for each owner that is not sent a write because it is dead.</summary>
    internal Action<NodeId, IReadOnlyList<Record>>? Skipped { get; init; }

    /// <summary>Whether the copies that a level requires can be made now. If not, nothing should be stored.</summary>
    public static bool CanReach(ClusterMap map, AckLevel level, RangeWrite write)
    {
        if (map.LacksSecondCopy)
        {
            return false;
        }

        if (write.Range is not { Owners.Count: > 0 } range)
        {
            return level != AckLevel.One;
        }

        return level == AckLevel.All
            ? range.Owners.All(owner => !owner.IsServing || owner.Node == map.Self || map.Find(owner.Node) is { IsAlive: true })
            : 1 + map.Peers.Count(peer => peer is { IsAlive: true, KeepsAssertions: true })
                >= AckLevels.CopiesOf(level, range.Serving);
    }

    /// <summary>Stores and replicates until every range has its copies, no more are possible, or time is up.</summary>
    public async Task<WriteOutcome> WriteAsync(ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, TimeSpan within, CancellationToken aborted)
    {
        if (level < AckLevel.Quorum || map.IsAlone)
        {
            return (await WriteOnceAsync(map, level, writes, within, aborted)).Outcome;
        }

        var (began, settle) = (_time.GetTimestamp(), _service.Unsettle());
        try
        {
            var (outcome, repeats) = await WriteOnceAsync(map, level, writes, within, aborted);
            if (repeats.Count > 0)
            {
                var left = TimeSpan.FromTicks(Math.Max(0, (within - _time.GetElapsedTime(began)).Ticks));
                var (again, _) = await WriteOnceAsync(map, level, repeats, left, aborted);
                outcome = outcome with { IsEnough = outcome.IsEnough && again.IsEnough };
            }

            return outcome;
        }
        finally
        {
            settle();
        }
    }

    /// <summary>Also returns the writes that must follow at quorum; see <see cref="Overtakings"/>.</summary>
    private async Task<(WriteOutcome Outcome, List<RangeWrite> Repeats)> WriteOnceAsync(
        ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, TimeSpan within, CancellationToken aborted)
    {
        List<Record> records = [];
        HybridTime? firstReading = null;
        Dictionary<int, ulong> rivals = [];
        var mayRepeat = level >= AckLevel.Quorum && !map.IsAlone;
        var storing = _service.WriteAsync((clock, made) =>
        {
            foreach (var write in writes)
            {
                write.Make(Read, made);
            }

            records = made;
            rivals = mayRepeat ? _service.RivalsOf(made) : rivals;

            HybridTime Read()
            {
                var reading = clock();
                firstReading ??= reading;
                return reading;
            }
        });
        if (storing.IsCompletedSuccessfully && storing.Result.Result is not PostResult.Stored)
        {
            return (new(storing.Result.Result, storing.Result.At, IsEnough: false), []);
        }

        var attempt = Begin(new ClaimWrite(map, level, writes, records));
        foreach (var (index, rival) in rivals)
        {
            attempt.Write.Overtakings.Add(records[index], rival);
        }

        var (result, at) = await storing;
        if (result is not PostResult.Stored)
        {
            return (new(result, at, IsEnough: false), []);
        }

        await ReplicateAsync(attempt, within, aborted);
        var outcome = new WriteOutcome(result, at, attempt.Write.IsEnough);
        if (!mayRepeat || firstReading is not { } first)
        {
            return (outcome, []);
        }

        return (outcome, attempt.Write.Overtakings.Repeat(writes, records, IsNew));

        bool IsNew(Record record) => Rivals.TimeOf(record) is { } time && time.Node == first.Node && time >= first;
    }

    private Attempt Begin(ClaimWrite write)
    {
        var tag = write.SentBy.IsShared ? _barriers.NewTag(write.SentBy, write.Recipients) : null;
        var attempt = new Attempt(write, tag, []);
        Send(write.Begin(), attempt);
        return attempt;
    }

    /// <summary>Completes a write that is stored here, and repeats it if its owners have changed meanwhile.</summary>
    private async Task ReplicateAsync(Attempt attempt, TimeSpan within, CancellationToken aborted)
    {
        var (write, began) = (attempt.Write, _time.GetTimestamp());
        foreach (var (owner, records) in write.SkippedOwners)
        {
            Skipped?.Invoke(owner, records);
        }

        Send(write.Stored(_barriers.Stored(attempt.Tag) ?? 0), attempt);
        if (!write.IsDecided)
        {
            await AwaitCopiesAsync(attempt, within, aborted);
        }

        var verdict = await _barriers.CheckAsync(write.Fence, TimeLeft() / 4);
        if (verdict == FenceVerdict.OwnersChanged && TimeLeft() is { Ticks: > 0 } left)
        {
            await ReplicateAsync(Begin(write.Resend(_newestMap())), left, aborted);
        }
        else if (verdict != FenceVerdict.Holds)
        {
            write.GiveUpFence();
        }

        TimeSpan TimeLeft() => within - _time.GetElapsedTime(began);
    }

    private async Task AwaitCopiesAsync(Attempt attempt, TimeSpan within, CancellationToken aborted)
    {
        var (write, _, sent) = attempt;
        using var deadline = new CancellationTokenSource(within, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, aborted);
        while (!write.IsDecided)
        {
            try
            {
                await Task.WhenAny(sent.Select(each => each.Answer)).WaitAsync(HintDelay, _time, ended.Token);
            }
            catch (TimeoutException)
            {
                Send(write.Stalled(), attempt);
                continue;
            }
            catch (OperationCanceledException)
            {
                write.Expire();
                return;
            }

            var index = sent.FindIndex(each => each.Answer.IsCompleted);
            var (copy, answer) = sent[index];
            sent.RemoveAt(index);
            Send(write.Answered(copy, await answer), attempt);
        }
    }

    private void Send(List<ClaimCopy> copies, Attempt attempt) =>
        attempt.Sent.AddRange(copies.Select(copy => (copy, _send(copy, attempt.Tag))));

    /// <summary>A write by one map, and its copies that are not answered yet.</summary>
    private sealed record Attempt(ClaimWrite Write, WriteTag? Tag, List<(ClaimCopy Copy, Task<ulong?> Answer)> Sent);
}
