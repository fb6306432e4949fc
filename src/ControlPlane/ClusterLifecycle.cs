using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>Changes which cluster this node is in: founding, switching after a join, RESET and removal.</summary>
/// <remarks>It calls <paramref name="forgetCluster"/> when the state kept for the old cluster must go.</remarks>
internal sealed class ClusterLifecycle(
    LocalMember local, MemberDirectory members, RaftGroup group, Proposals proposals, JoinOffer offer,
    Action forgetCluster)
{
    /// <summary>The default time-series shards with <c>--shards</c>. Other clusters keep the released number, because
    /// a node cannot bring points into a cluster that has another.</summary>
    private const string PointShards = "64";

    private (ulong Token, bool Hard, TimeSpan Deadline)? _reset;
    private ulong _keptEpoch;

    // The cluster this node was in before, as it last knew it.
    private TopologyMachine? _former;

    /// <summary>Founds the configured cluster. Only a founder makes a cluster managed, never a later leader.</summary>
    public void FoundFirst(int seeds)
    {
        var (config, isForming) = (local.Config, seeds >= PlacementSettings.Copies);
        var state = isForming ? PlacementSettings.Forming : PlacementSettings.Auto;
        var mode = config.IsSharded ? PlacementSettings.ShardedKey : PlacementSettings.StandaloneKey;
        TopologyCommand[] slots = [new TopologyCommand.AssignSlots(default, local.Id, [SlotRange.All])];
        TopologyCommand[] shards = config.Shards.Length == 0 ? [] :
        [
            new TopologyCommand.SetSetting(default, KeyMembers.ShardsKey, config.Shards),
            new TopologyCommand.SetSetting(default, RangeSettings.ShardsKey(RangeKind.TimeSeries), PointShards),
        ];
        TopologyCommand[] zones =
            local.Zone.Length == 0 ? [] : [new TopologyCommand.SetSetting(default, KeyMembers.ZoneSurvivalKey, "yes")];
        TopologyCommand[] first = !config.IsManaged ? [] :
        [
            .. shards,
            .. zones,
            .. config.Settings.Select(setting => new TopologyCommand.SetSetting(default, setting.Key, setting.Value)),
            new TopologyCommand.SetSetting(default, mode, "true"),
            new TopologyCommand.SetSetting(default, PlacementSettings.Key, state),
            .. isForming ? [] : slots,
        ];
        if (local.Cluster.IsNone)
        {
            Found(first);
        }
        else if (local.Topology.SettingOf(PlacementSettings.Key) is null && proposals.IsEmpty)
        {
            // The directory was used by a manual node that never had keys or peers.
            first = config.IsManaged ? [.. FoundingLevel(), .. first] : first;
            Array.ForEach(first, command => proposals.Propose(command with { Request = local.NextRequest() }));
        }
    }

    /// <summary>Drops this node's own log and topology for those of the cluster that accepted its offer.</summary>
    public void Join(ControlMessage.Accepted accepted, TopologyMachine machine)
    {
        group.Stop();
        _former = local.Machine;
        local.ReplaceTopology(machine);
        forgetCluster();
        local.Emit(new ControlEffect.SaveTopology(accepted.Snapshot, Durable: true));
        local.SaveIdentity(local.Identity with
        {
            Cluster = accepted.Cluster,
            MemberId = accepted.MemberId,
            Offer = null,
            Dissolved = local.Cluster,
            Contacts = Contacts.Of(machine.Topology, local.Id),
        });
        local.Emit(new ControlEffect.Rebase(local.Id, accepted.Cluster, members.SwimSeeds()));
        members.BanRemoved();
        offer.Close();
        local.Note(ControlEvent.Joined, $"cluster {accepted.Cluster} as member {accepted.MemberId}");
    }

    /// <summary>A node left behind in the former cluster may know no one else to ask what became of it.</summary>
    public void AnswerFormerMember(PeerIdentity from, ControlMessage.Pull pull)
    {
        if (_former?.Topology.ClusterId == from.Cluster && _former.Topology.Version > pull.Version)
        {
            local.Emit(new ControlEffect.Send(from.Address, from.Cluster, new ControlMessage.Full(_former.Snapshot())));
        }
    }

    public void StartReset(ControlInput.Reset input)
    {
        if (_reset is not null || (offer.IsOpen && !input.Hard))
        {
            local.Refuse(input.Token, _reset is not null
                ? "ERR This node is leaving its cluster, try again"
                : "ERR This node is joining another cluster, try again; "
                    + "CLUSTER RESET HARD cancels the join and assigns a new node id");
            return;
        }

        if (offer.IsOpen)
        {
            offer.Close(); // Whatever the other cluster may still commit names an id that is no longer in use.
        }

        _reset = (input.Token, input.Hard, local.Now + local.Config.ProposalTimeout);
        if (local.IsLone || local.Cluster.IsNone)
        {
            BecomeLone("reset", isRemoved: local.Topology.IsRemoved());
            return;
        }

        // Leave by consent first: the others then know, and a voter is replaced before it goes.
        var command = new TopologyCommand.RemoveNode(local.NextRequest(), local.Id, input.NowMs);
        proposals.Propose(command, local.Config.ProposalTimeout);
    }

    public void ExpireReset()
    {
        if (local.Now >= _reset?.Deadline)
        {
            BecomeLone("reset without the cluster's consent");
        }
    }

    public void AcceptExpulsion(ControlMessage.Expelled expelled)
    {
        // A peer that is behind us may simply not know of our join yet.
        var known = Math.Max(local.Topology.Version, local.Identity.Contacts.Version);
        if (expelled.Node == local.Id && expelled.Version >= known && !local.IsLone)
        {
            BecomeLone("removed from the cluster while unreachable");
        }
    }

    /// <summary>Starts over as a cluster of one without slots; RESET HARD also takes a new id and epoch 0.</summary>
    /// <remarks>Unless HARD, it is marked as removed, so that clients who still use it are refused.</remarks>
    public void BecomeLone(string why, bool isRemoved = true)
    {
        var hard = _reset?.Hard ?? false;
        _keptEpoch = hard ? 0 : local.Topology.Find(local.Id)?.ConfigEpoch ?? _keptEpoch;
        if (hard)
        {
            local.Identity = local.Identity with { Node = NodeId.Draw(local.Random) };
        }

        proposals.Abandon("ERR This node has left the cluster, where the change may still take effect");
        _former = local.Machine;
        forgetCluster();
        members.ForgetHealth();
        local.Note(_reset is null ? ControlEvent.Expelled : ControlEvent.Reset, why);
        Found(isRemoved && !hard ? [new TopologyCommand.SetSetting(default, Departures.RemovedKey, "true")] : []);
        if (_reset is { } reset)
        {
            _reset = null;
            local.Answer(reset.Token, CommandResult.Ok);
        }
    }

    /// <summary>Becomes a cluster of one. The log starts with a snapshot that holds the founding, at term 1.</summary>
    /// <remarks>A snapshot, because later members need the first configuration, which no entry carries.</remarks>
    private void Found(TopologyCommand[] first)
    {
        var (cluster, machine) = (ClusterId.Draw(local.Random), new TopologyMachine());
        local.ReplaceTopology(machine);
        var founder = local.NewRecord(memberId: 1) with { ConfigEpoch = _keptEpoch };
        var name = local.Identity.ClusterName;
        machine.Apply(1, new TopologyCommand.FoundCluster(local.NextRequest(), cluster, name, founder));
        var lease = ClusterLease.AtFounding(local.Config.FoundingLeaseMs);
        foreach (var next in FoundingLevel().Concat(lease).Concat(first))
        {
            machine.Apply(machine.Topology.Version + 1, next with { Request = local.NextRequest() });
        }

        var snapshot = new Snapshot(machine.Topology.Version, 1, Configuration.Of(1), machine.Snapshot());
        local.Emit(new ControlEffect.StartLog(cluster, 1));
        local.Emit(new ControlEffect.Persist(RaftStorageFormat.FirstWrite(snapshot)));
        local.SaveIdentity(
            local.Identity with { Cluster = cluster, MemberId = 1, Offer = null, Contacts = Contacts.None });
        group.Start(new RaftRestore(1, 0, snapshot.Index, snapshot, [], null)).Campaign(local.Now);
        local.Emit(new ControlEffect.Rebase(local.Id, cluster, []));
        local.Note(ControlEvent.Founded, $"cluster {cluster}");
    }

    private TopologyCommand[] FoundingLevel() => local.Config.FoundingLevel > FeatureLevel.Of(local.Topology)
        ? [new TopologyCommand.SetSetting(default, FeatureLevel.Key, FeatureLevel.Text(local.Config.FoundingLevel))]
        : [];
}
