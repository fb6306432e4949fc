using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>Changes a slot's owner through its current owner, so no node loses a slot that still has keys.</summary>
/// <remarks>Under the slot's lock, the owner checks that the slot is empty and fences it against new keys. Only then
/// does it propose the change, which names the expected owner. Redis instead checks the keys of the node that received
/// the command, whether or not it owns the slot.</remarks>
internal sealed class SlotHandover(ShardMember member)
{
    /// <summary>The most attempts at a change that loses a race with other changes of the same slot.</summary>
    private const int MaxTries = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Assigns a slot (0..16383) to a node. On success, this node's topology shows the change.</summary>
    public async ValueTask<CommandResult> GiveAsync(int slot, NodeId to)
    {
        for (var attempt = 1; ; attempt++)
        {
            var owner = member.Cluster.Topology.OwnerOf(slot)?.Id ?? NodeId.None;
            var result = owner.IsNone
                ? await member.Cluster.ProposeAsync(
                    request => new TopologyCommand.MoveSlot(request, slot, owner, to), CancellationToken.None)
                : owner == member.Cluster.Self
                    ? await LetGoAsync(slot, to)
                    : await member.Cluster.TakeSlotAsync(owner, slot, to, CancellationToken.None);
            if (attempt == MaxTries || result is not CommandResult.Refused refused || refused.Error != Refusals.OwnerChanged(slot))
            {
                return result;
            }
        }
    }

    /// <summary>Gives up an empty slot. Fails with <see cref="Refusals.OwnerChanged"/> if this node is not the
    /// owner.</summary>
    /// <remarks>Assigning the slot to its owner proposes nothing. Any transfer must go through the owner, so if its own
    /// topology still shows it as the owner, no transfer has been reported as done. Three of the four SETSLOT NODE
    /// commands with which redis-cli ends a move on four nodes change nothing.</remarks>
    public async ValueTask<CommandResult> LetGoAsync(int slot, NodeId to)
    {
        var self = member.Cluster.Self;
        if (!member.Cluster.Topology.Owns(self, slot))
        {
            return new CommandResult.Refused(Refusals.OwnerChanged(slot));
        }

        if (to == self)
        {
            return new CommandResult.Done(Changed: false);
        }

        if (!TryFence(slot))
        {
            return new CommandResult.Refused($"ERR Can't assign hashslot {slot} to a different node while I still hold keys for this hash slot.");
        }

        RequestId proposed = default;
        var result = await member.Cluster.ProposeAsync(
            request =>
            {
                proposed = request;
                return new TopologyCommand.MoveSlot(request, slot, self, to);
            },
            CancellationToken.None);
        if (result is CommandResult.Refused { Error: Refusals.OutcomeUnknown })
        {
            _ = SettleAsync(slot, proposed);
        }
        else
        {
            LiftFence(slot);
        }

        return result;
    }

    /// <summary>Keeps the fence until a proposal with an unknown outcome has committed or no longer can.</summary>
    private async Task SettleAsync(int slot, RequestId proposed)
    {
        var stopping = member.Stopping;
        try
        {
            while (await member.Cluster.ProposeAsync(
                request => new TopologyCommand.CancelJoin(request, proposed), stopping)
                is not (CommandResult.Done or CommandResult.Refused { Error: Refusals.JoinCommitted or Refusals.TooOld }))
            {
                await Task.Delay(Pause, member.Time, stopping);
            }

            LiftFence(slot);
        }
        catch (OperationCanceledException)
        {
            // The server is stopping, so the fence no longer matters.
        }
    }

    private bool TryFence(int slot)
    {
        var table = member.Store.Table(slot);
        lock (table)
        {
            table.RemoveExpired(member.NowMs, int.MaxValue);
            if (table.Count > 0)
            {
                return false;
            }

            table.Fences++;
            return true;
        }
    }

    private void LiftFence(int slot)
    {
        var table = member.Store.Table(slot);
        lock (table)
        {
            table.Fences--;
        }
    }
}
