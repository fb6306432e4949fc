using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.Replication;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Hints;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator;

/// <summary>Hooks between a simulation's cores and its world, for planting bugs. This base class plants none.</summary>
/// <remarks>Production code is never changed: a subclass imitates the observable behaviour of a buggy core. It may keep
/// state for the whole simulation. Hooks run before the oracles, so these see what a real bug would produce.</remarks>
internal class Sabotage
{
    public virtual IDisk Disk(SimulatedNode node, IDisk disk) => disk;

    public virtual IDisk KeyDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>Called when the key-value engine has recovered and will append to this WAL.</summary>
    public virtual void Opened(KeyLog log)
    {
    }

    public virtual IDisk ClaimDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>Whether a node concludes that a repair has left it with all the claims of its peer.</summary>
    public virtual bool HasClaims(SimulatedNode node, bool hasAll) => hasAll;

    /// <summary>Whether a coordinator gives a later time to a claim that an owner reports as beaten.</summary>
    public virtual bool RestampsClaims => true;

    public virtual IDisk PointDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>If true, a point hint counts as the unreachable owner's copy at every consistency level.</summary>
    public virtual bool CountsPointHints => false;

    public virtual ulong PointVersion(SimulatedNode node, ulong version) => version;

    /// <summary>Whether a node treats its point hints as delivered.</summary>
    public virtual bool HasPoints(SimulatedNode node, bool isDelivered) => isDelivered;

    /// <summary>What a read barrier takes for a peer's answer without asking it; null if it asks.</summary>
    public virtual JournalPage? AnswerInsteadOfPeer(BarrierRound round, BarrierEffect.Poll poll) => null;

    /// <summary>A peer's answer to a poll, as a read barrier understands it.</summary>
    public virtual JournalPage Polled(BarrierRound round, JournalPage page) => page;

    /// <summary>The map version with which an owner acknowledges claims or points.</summary>
    public virtual ulong? WriteVersion(ulong? version) => version;

    /// <summary>Whether the leader waits for the remaining owners of a range before it drops one.</summary>
    public virtual bool FencesDrops => true;

    /// <summary>Whether a node that starts in a cluster waits for a peer to confirm its time.</summary>
    public virtual bool DoubtsClocks => true;

    /// <summary>A node's reply to an anti-entropy repair request for points.</summary>
    public virtual ShardAnswer Compares(ShardRequest request, ShardAnswer answer) => answer;

    /// <summary>The outcomes that a node derives from an anti-entropy repair of points.</summary>
    public virtual IEnumerable<ShardOutcome> Concludes(SimulatedNode node, IEnumerable<ShardOutcome> outcomes) =>
        outcomes;

    public virtual IHintRoutes PointRoutes(IHintRoutes routes) => routes;

    public virtual IDisk HintDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>Whether a node treats its assertion hints as delivered.</summary>
    public virtual bool Delivered(SimulatedNode node, bool isDelivered) => isDelivered;

    /// <summary>The control plane state that a process recovers at start.</summary>
    public virtual ControlRestore Restored(SimulatedNode node, ControlRestore restore) => restore;

    /// <summary>Filters an input to the control core; null drops it.</summary>
    public virtual ControlInput? Told(SimulatedNode node, ControlInput input) => input;

    /// <summary>May replace, remove or add entries in the control core's ordered list of effects.</summary>
    public virtual void Wanted(SimulatedNode node, List<ControlEffect> effects)
    {
    }

    /// <summary>Filters an outgoing control message; null drops it.</summary>
    public virtual ControlMessage? Sent(SimulatedNode node, ControlMessage message) => message;

    /// <summary>Filters an input to SWIM; null drops it.</summary>
    public virtual SwimInput? Told(SimulatedNode node, SwimInput input) => input;

    public virtual void Wanted(SimulatedNode node, List<SwimEffect> effects)
    {
    }

    public virtual ReplicaInput? Told(SimulatedNode node, ReplicaInput input) => input;

    public virtual void Wanted(SimulatedNode node, List<ReplicaEffect> effects)
    {
    }

    public virtual MigrationInput? Told(SimulatedNode node, MigrationInput input) => input;

    public virtual void Wanted(SimulatedNode node, List<MigrationEffect> effects)
    {
    }

    /// <summary>Whether the coordinator of a read waits until it has the newest schema.</summary>
    public virtual bool ConfirmsSchema => true;

    /// <summary>Called when a node is about to refuse a change of the schema.</summary>
    public virtual void RefusedChange(SimulatedNode node, StoreChange change)
    {
    }

    /// <summary>The position that a node stores with its schema.</summary>
    public virtual SchemaPosition StoredPosition(SimulatedNode node, SchemaPosition position) => position;

    public virtual IReplicatedLog Log(SimulatedNode node, IReplicatedLog log) => log;

    public virtual IServedKeys Keys(SimulatedMember member, IServedKeys keys) => keys;

    /// <summary>Filters what a relay receives on the link with this preamble. No bytes mean the link's end.</summary>
    public virtual Func<byte[], byte[]> Relayed(SimulatedNode node, byte[] preamble) => static bytes => bytes;

    public virtual IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => slots;

    public virtual Topology Routes(SimulatedNode node, Topology topology) => topology;

    /// <summary>The time that the serving gate uses to check its lease.</summary>
    public virtual TimeSpan LeaseClock(SimulatedNode node, TimeSpan now) => now;

    /// <summary>Reply bytes that a connection may send; <see cref="Connection.Deposed"/> means none, ever.</summary>
    public virtual int Sendable(SimulatedNode node, Connection client, int bytes) => bytes;

    /// <summary>Replaces each effect; null removes it.</summary>
    protected static void Replace<T>(List<T> effects, Func<T, T?> with)
        where T : class
    {
        for (var i = 0; i < effects.Count; i++)
        {
            if (with(effects[i]) is { } effect)
            {
                effects[i] = effect;
            }
            else
            {
                effects.RemoveAt(i--);
            }
        }
    }
}
