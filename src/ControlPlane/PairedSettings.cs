using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>In a cluster of two, holds the answer to a change of a user or setting until both nodes have saved it.</summary>
/// <remarks>Only one of the two votes, so a commit alone is one copy (correctness.md, 5).</remarks>
internal sealed class PairedSettings(LocalMember local, MemberDirectory members)
{
    public const string PartnerDown =
        $"NOREPLICAS Nothing was changed, because a cluster of two needs both nodes. {Refusals.MissingNode}";

    private readonly List<Held> _held = [];
    private TimeSpan _nextAsk;

    /// <summary>The other node, if it must have saved this command; otherwise null.</summary>
    public NodeId? PartnerFor(TopologyCommand command)
    {
        var topology = local.Topology;
        var isPair = topology.Machines.Count == 2 && topology.KeepsSecondCopies();
        if (!isPair || command is not TopologyCommand.SetSetting set || IsUpkeep(set.Key))
        {
            return null;
        }

        // The operator can opt out of the second copy while it is missing.
        return TopologyRules.Decide(topology, set).Topology.AcceptsOneCopy() ? null : members.Others.First().Id;
    }

    /// <summary>Takes the answer to a command that this node has just applied.</summary>
    public void Hold(ulong token, CommandResult result, NodeId partner, TimeSpan deadline)
    {
        local.SaveTopology(durable: true);
        _held.Add(new(token, result, partner, local.Topology.Version, deadline));
        _nextAsk = local.Now;
    }

    /// <summary>Call it after the deltas were pushed, so that the partner has the change when it is asked.</summary>
    public void Ask()
    {
        if (_held.Count == 0 || local.Now < _nextAsk)
        {
            return;
        }

        _nextAsk = local.Now + local.Config.Housekeeping;
        foreach (var held in _held.ToArray())
        {
            if (local.Now < held.Deadline && local.Topology.Find(held.Partner) is { } partner)
            {
                local.Send(members.AddressOf(partner), new ControlMessage.AskSaved(held.Version));
            }
            else
            {
                Release(held, new CommandResult.Refused(Refusals.OutcomeUnknown));
            }
        }
    }

    public void Save(PeerIdentity from, ulong version)
    {
        if (local.Topology.Version >= version)
        {
            local.SaveTopology(durable: true);
            local.Send(from.Address, new ControlMessage.Saved(local.Topology.Version));
        }
    }

    public void Confirm(NodeId node, ulong version) =>
        _held.FindAll(held => held.Partner == node && held.Version <= version).ForEach(held => Release(held, held.Result));

    /// <summary>A node's marks must change while its partner is down. The bare prefix of users changes nothing.</summary>
    private static bool IsUpkeep(string key) => key == UserSettings.Prefix || NodeSettings.OwnerOf(key) is not null
        || key.StartsWith(PlacementSettings.DrainPrefix, StringComparison.Ordinal)
        || key.StartsWith(KeyMembers.EmptyingPrefix, StringComparison.Ordinal);

    private void Release(Held held, CommandResult result)
    {
        _held.Remove(held);
        local.Answer(held.Token, result);
    }

    private sealed record Held(ulong Token, CommandResult Result, NodeId Partner, ulong Version, TimeSpan Deadline);
}
