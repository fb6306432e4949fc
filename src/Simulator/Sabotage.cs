using Trefoil.ControlPlane;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Log;
using Trefoil.Membership;
using Trefoil.Migration;
using Trefoil.Replication;
using Trefoil.Replication.Hints;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator;

/// <summary>Stands between the cores of one simulation and their world, where a mistake would show: this one makes none.</summary>
/// <remarks>
/// Production code is never changed: a planting imitates, from outside, what a core with the mistake in it would be seen to do. It may keep state, which
/// lives as long as the simulation. Hooks are asked before oracles look, as a mistake in the code would be.
/// </remarks>
internal class Sabotage
{
    /// <summary>What a process writes to.</summary>
    public virtual IDisk Disk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>What its key-value engine writes to.</summary>
    public virtual IDisk KeyDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>Its key-value engine has recovered, and will append to this log.</summary>
    public virtual void Opened(KeyLog log)
    {
    }

    /// <summary>What its store of assertions writes to.</summary>
    public virtual IDisk ClaimDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>What its store of points writes to.</summary>
    public virtual IDisk PointDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>A hint for an owner that is away counts as that owner's copy of points, at every level.</summary>
    public virtual bool CountsPointHints => false;

    /// <summary>The version with which points come into its store.</summary>
    public virtual ulong PointVersion(SimulatedNode node, ulong version) => version;

    /// <summary>Whether points that it kept for another node are taken to have arrived there.</summary>
    public virtual bool HasPoints(SimulatedNode node, bool isDelivered) => isDelivered;

    /// <summary>What it tells an owner that compares points.</summary>
    public virtual ShardAnswer Compares(ShardRequest request, ShardAnswer answer) => answer;

    /// <summary>What it concludes from a comparison of points.</summary>
    public virtual IEnumerable<ShardOutcome> Concludes(SimulatedNode node, IEnumerable<ShardOutcome> outcomes) =>
        outcomes;

    /// <summary>Where its hints of points go.</summary>
    public virtual IHintRoutes PointRoutes(IHintRoutes routes) => routes;

    /// <summary>Where it keeps assertions for members that are away.</summary>
    public virtual IDisk HintDisk(SimulatedNode node, IDisk disk) => disk;

    /// <summary>Whether what was kept for a member is taken to have arrived.</summary>
    public virtual bool Delivered(SimulatedNode node, bool isDelivered) => isDelivered;

    /// <summary>What a process finds of its control plane when it starts.</summary>
    public virtual ControlRestore Restored(SimulatedNode node, ControlRestore restore) => restore;

    /// <summary>What the control core is told; null: it is not.</summary>
    public virtual ControlInput? Told(SimulatedNode node, ControlInput input) => input;

    /// <summary>What the control core wants done, in order; entries may be replaced, removed, added.</summary>
    public virtual void Wanted(SimulatedNode node, List<ControlEffect> effects)
    {
    }

    /// <summary>A control message on its way out; null: it is not sent.</summary>
    public virtual ControlMessage? Sent(SimulatedNode node, ControlMessage message) => message;

    /// <summary>As for the control core.</summary>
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

    /// <summary>The log that the replica core ships or fills.</summary>
    public virtual IReplicatedLog Log(SimulatedNode node, IReplicatedLog log) => log;

    /// <summary>The slots that the migration core moves.</summary>
    public virtual IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => slots;

    /// <summary>The topology by which commands are routed here.</summary>
    public virtual Topology Routes(SimulatedNode node, Topology topology) => topology;

    /// <summary>What the gate of commands takes for the time when it asks whether a lease still holds.</summary>
    public virtual TimeSpan LeaseClock(SimulatedNode node, TimeSpan now) => now;

    /// <summary>How many bytes of replies leave a connection; <see cref="Connection.Deposed"/>: none ever will.</summary>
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
