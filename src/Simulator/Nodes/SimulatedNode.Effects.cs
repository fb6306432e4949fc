using Trefoil.Assertions.Cluster;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Peer;

namespace Trefoil.Simulator.Nodes;

/// <summary>The world as a <see cref="ControlRound"/> sees it. The process may crash between any two effects.</summary>
internal sealed partial class SimulatedNode : IControlPort
{
    /// <summary>When the next message leaves: each sync among a round's effects delays those after it.</summary>
    private TimeSpan _departure;

    void IControlPort.PostLater(ControlInput input) => Later(input);

    /// <summary>A fenced member reports its log position via the core, or directly in a run without shards.</summary>
    void IControlPort.Publish(Topology topology)
    {
        _world.Oracles.Published(this, topology);
        if (_world.Options.Shards)
        {
            Members.Publish(topology);
        }
        else if (topology.ShardOf(_control!.Identity.Node) is { IsElecting: true } shard)
        {
            Later(new ControlInput.LogFenced(topology.ClusterId, shard.Epoch, new LogPosition(0, 0, IsUsable: true)));
        }
    }

    void IControlPort.Answer(ControlEffect.Answer answer)
    {
        if (answer.Token >= SimulatedKeys.FirstToken)
        {
            Members.Answer(answer);
        }
        else
        {
            _world.Workload.Answered(this, answer);
        }
    }

    long IControlPort.FenceWrites()
    {
        FenceKeys(true);
        return _world.Options.Shards ? Keys.Store.CountSettled() : 0;
    }

    void IControlPort.AcceptWrites() => FenceKeys(false);

    void IControlPort.Rebase(NodeId self) => _world.Oracles.Members.Begins(this);

    bool IControlPort.Gossip(Action<Swim> change)
    {
        change(_swim!);
        return true;
    }

    void IControlPort.Note(ControlEffect.Note note) => _world.Oracles.Noted(this, note);

    void IControlPort.TakeLease(ControlEffect.Lease lease)
    {
        if (Members.Find(lease.Member) is not { } member || TimeCheck.Trust == ClockTrust.Doubted)
        {
            return;
        }

        _world.Oracles.Leases.CheckBegin(member, lease.Until);
        _world.Oracles.Leases.Given(member, lease.Epoch, Clock.WorldAt(lease.Until), _world.Now);
        if (_world.Options.Shards)
        {
            member.Replica.Lease(lease);
        }

        _world.Oracles.Leases.CheckPromised(member);
    }

    void IControlPort.Send(PeerIdentity from, HostPort address, ControlMessage wanted)
    {
        if (_world.Sabotage.Sent(this, wanted) is not { } message)
        {
            return;
        }

        _world.Oracles.Sent(this, from.Cluster, message);
        var writer = new ByteWriter();
        new PeerEnvelope(Identity.ClusterName, from.Cluster, from.Node, from.Address).Write(writer);
        ControlCodec.Write(writer, message);
        var frame = writer.ToArray();
        if (_world.NodeAt(address.Host) is not { } to)
        {
            return;
        }

        _world.Note("send", Index, to.Index, Simulator.Trace.HashOf(frame), message);
        var (life, sender) = (Life, this);
        _world.Network.Send(_departure, Index, to.Index, frame, bytes =>
        {
            if (to.Up)
            {
                to.Receive(bytes.Span, sender.Index);
            }
            else if (sender.Up && sender.Life == life)
            {
                sender.Post(new ControlInput.Unreachable(to.ControlAddress));
            }
        });
    }

    /// <summary>Returns false if the process ended meanwhile.</summary>
    private bool Perform(ControlEffect[] effects)
    {
        _departure = _world.Now;
        foreach (var (index, effect) in effects.Index())
        {
            var isStored = effect is ControlEffect.Persist or ControlEffect.StartLog or ControlEffect.SaveIdentity
                or ControlEffect.SaveTopology;
            if (Hang.IsOn && isStored)
            {
                Hang.Block(effects[index..]);
                return true;
            }

            if (_crashIn is { } left && (_crashIn = left - 1) < 0)
            {
                _world.Counts.Add(SimulationCounts.Fault.CrashMidway);
                _world.Faults.CrashAndRestart(this);
                return false;
            }

            try
            {
                NoteInTrace(effect);
                _round!.Perform(effect);
                if (isStored)
                {
                    Stored(effect);
                }
            }
            catch (IOException)
            {
                _world.Counts.Add(SimulationCounts.Fault.DiskFailure);
                _world.Faults.CrashAndRestart(this);
                return false;
            }

            if (!Up)
            {
                return false; // A lease began an epoch, and the keys' disk failed.
            }
        }

        return true;
    }

    private void NoteInTrace(ControlEffect effect)
    {
        (string? What, ulong Weight) entry = effect switch
        {
            ControlEffect.Answer { Token: < SimulatedKeys.FirstToken } answer => ("answer", answer.Token),
            ControlEffect.Publish publish => ("publish", publish.Topology.Version),
            ControlEffect.Lease lease => ("lease", lease.Epoch),
            ControlEffect.Note note => ("note", (ulong)note.Event),
            ControlEffect.Evict evict => ("swim", evict.Node.Low),
            ControlEffect.Admit admit => ("swim", admit.Node.Low),
            ControlEffect.Rebase rebase => ("swim", rebase.Cluster.Low),
            _ => default,
        };
        if (entry.What is not null)
        {
            _world.Note(entry.What, Index, -1, entry.Weight, effect);
        }
    }

    private void FenceKeys(bool on)
    {
        foreach (var member in _world.Options.Shards ? Members.Running : [])
        {
            member.Keys.Cluster.Fence(on);
        }
    }

    private void Stored(ControlEffect effect)
    {
        _world.Note("store", Index, -1, 0, effect);
        _departure += SyncTime();
        if (effect is ControlEffect.SaveIdentity save)
        {
            Identity = save.Identity;
        }

        _world.Oracles.Stored(this, effect);
    }

    private void Receive(ReadOnlySpan<byte> frame, int from)
    {
        if (PeerEnvelope.Read(frame, out var payload) is not { } envelope || ControlCodec.Read(payload) is not { } message)
        {
            throw new OracleViolation($"n{Index} cannot read what n{from} wrote.");
        }

        _world.Note("receive", Index, from, (ulong)frame.Length, message);
        if (_world.Lifecycle is not null
            && _control!.Topology.Find(_control.Topology.MachineOf(envelope.Sender)) is { } member)
        {
            _swim!.Reach(member.Id, new HostPort(member.Endpoints.Host, member.Endpoints.SwimPort));
        }

        Post(new ControlInput.Peer(new PeerIdentity(envelope.Sender, envelope.Cluster, envelope.ReplyTo), message));
    }

    private void PerformSwim()
    {
        SwimEffect[] effects = [.. _swimEffects];
        _swimEffects.Clear();
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case SwimEffect.SendPacket packet when _world.NodeAt(packet.To.Host) is { } to:
                    var self = _swim!.Self.Address;
                    _world.Mix(Index, to.Index, packet.Bytes.Length);
                    _world.Network.Send(
                        _world.Now, Index, to.Index, packet.Bytes, bytes => to.Post(new SwimInput.PacketReceived(self, bytes)), static () => { }, Channel.Datagram);
                    break;
                case SwimEffect.OpenStream open when _world.NodeAt(open.To.Host) is { } to:
                    _world.Streams.Open(this, to, open);
                    break;
                case SwimEffect.AnswerStream answer:
                    _world.Streams.Answer(this, answer.Stream, answer.Bytes);
                    break;
                case SwimEffect.CloseStream close:
                    _world.Streams.Answer(this, close.Stream, null);
                    break;
                case SwimEffect.Raise raise:
                    Tell(raise.Event);
                    break;
            }
        }
    }

    /// <summary>Translates a SWIM event as <c>MemberHealth</c> does.</summary>
    private void Tell(SwimEvent news)
    {
        switch (news)
        {
            case SwimEvent.Joined joined:
                Later(new ControlInput.Health(joined.Member.Id, PeerHealth.Alive));
                break;
            case SwimEvent.AliveAgain alive:
                Later(new ControlInput.Health(alive.Member.Id, PeerHealth.Alive));
                break;
            case SwimEvent.Suspected suspected:
                Later(new ControlInput.Health(suspected.Member.Id, PeerHealth.Suspect));
                break;
            case SwimEvent.Failed failed:
                _world.Oracles.Members.Failed(this, failed.Member);
                Later(new ControlInput.Health(failed.Member.Id, PeerHealth.Dead));
                break;
            case SwimEvent.Left left:
                Later(new ControlInput.Health(left.Member.Id, PeerHealth.Dead));
                break;
            case SwimEvent.VersionSeen seen:
                Later(new ControlInput.VersionSeen(seen.Id, seen.Version));
                break;
        }
    }

    /// <summary>Posts an input after this round, as through the control driver's inbox.</summary>
    private void Later(ControlInput input)
    {
        var life = Life;
        _world.Queue.At(_world.Now, () =>
        {
            if (life == Life && Up)
            {
                if (input is ControlInput.Health)
                {
                    _world.Note("health", Index, -1, 0, input);
                }

                if (input is ControlInput.Health { State: not PeerHealth.Alive } && _world.Points.FollowsTopology)
                {
                    Points.Comparisons.Repair();
                }

                Post(input);
            }
        });
    }
}
