using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Handlers.Data;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Server;

/// <summary>The primary's part of the switch to sharded mode. See <see cref="StandaloneRules"/>.</summary>
/// <remarks>It checks the databases, waits until every possible successor has the WAL up to that check, and proposes
/// the result. Nothing is stored: after a restart or failover, the primary starts over from the topology.</remarks>
internal sealed class StandaloneExit(ShardMember member, ClientPause pause, Func<Connection> connect)
{
    private const string NoRoom =
        "database 0 was swapped by SWAPDB, and there is no memory to copy it back. Raise the memory limit or delete keys";

    /// <summary>How long CONFIG SET waits for the primary's answer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private (TopologyCommand.EndStandalone Answer, ulong Lsn, int Term)? _checked;
    private Task _work = Task.CompletedTask;

    /// <summary>Why the primary would refuse now. Refusing early spares the clients of other databases.</summary>
    public static string? Conflict(ShardMember member, string value) =>
        value == "yes" && member.View is { IsStandalone: true } view && view.Owns(0)
        && Enumerable.Range(1, Tables.Databases - 1).Where(index => member.Store.CountsOf(index).Keys > 0)
            .ToList() is [_, ..] used
            ? StandaloneRules.InUse(used)
            : null;

    /// <summary>Awaits the result of committing <c>sharded</c>, on any node: an error, or null for OK.</summary>
    public static async Task<string?> OutcomeAsync(ShardMember member, string value)
    {
        if (value != "yes")
        {
            return null;
        }

        var ended = new TaskCompletionSource<Topology>(TaskCreationOptions.RunContinuationsAsynchronously);
        member.Cluster.TopologyChanged += Look;
        try
        {
            Look();
            return (await ended.Task.WaitAsync(Patience, member.Time)).ShardingProblem() is { } problem
                ? $"ERR {problem}" : null;
        }
        catch (TimeoutException)
        {
            return StandaloneRules.Unfinished;
        }
        finally
        {
            member.Cluster.TopologyChanged -= Look;
        }

        void Look() => _ = member.Cluster.Topology is var topology && topology.ShardingRequest() == 0
            && ended.TrySetResult(topology);
    }

    /// <summary>On the I/O thread, outside any command.</summary>
    public void Tick()
    {
        var view = member.View;
        if (!view.IsClosing || !_work.IsCompleted || pause.IsOn
            || view.Topology.ShardingRequest() is not (> 0 and var asked)
            || view.Topology.OnlyShard() is not { IsElecting: false } shard || shard.Primary != view.Self)
        {
            return;
        }

        if (_checked is not var (answer, lsn, term) || _work.IsFaulted
            || (answer.Asked, answer.Epoch, term) != (asked, shard.Epoch, member.Gate.Term))
        {
            // Also sync the WAL, so that a power failure cannot lose records that the topology relies on.
            _checked = Check(new(default, shard.Id, shard.Epoch, asked, ""));
            _work = _checked is not null && member.Store.Log is { } log ? Task.Run(log.WaitUntilDurable)
                : Task.CompletedTask;
        }
        else if (answer.Refusal.Length > 0 || IsReplicated(shard, lsn))
        {
            _work = member.Cluster.ProposeAsync(request => answer with { Request = request }, CancellationToken.None)
                .AsTask();
        }
    }

    /// <summary>Null if this node may not change its keys now.</summary>
    private (TopologyCommand.EndStandalone, ulong, int)? Check(TopologyCommand.EndStandalone answer)
    {
        var context = connect().Context;
        using var hold = new CommandHold(context);
        var term = member.Gate.Term;
        if (!member.Gate.MayRun || !member.View.IsClosing)
        {
            return null;
        }

        try
        {
            context.NowMs = member.NowMs;
            answer = Databases.TryClose(context) is [_, ..] used ? answer with { Refusal = StandaloneRules.InUse(used) } : answer;
        }
        catch (InsufficientMemoryException)
        {
            answer = answer with { Refusal = NoRoom };
        }

        CommandHold.Finish(context, term);
        return (answer, member.Store.LastLsn, term);
    }

    /// <summary>Asynchronous replication releases a record at once, and may promote any member of the set.</summary>
    private bool IsReplicated(ShardRecord shard, ulong lsn) =>
        member.Store.ReleasedLsn >= lsn && (shard.Mode != ReplicationMode.Asynchronous
            || shard.ReplicaSet.All(
                node => node == shard.Primary || member.Replication.Find(node)?.ReceivedLsn >= lsn));
}
