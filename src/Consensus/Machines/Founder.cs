using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>Makes the first snapshot of a group, on the node that <see cref="Founding"/> has elected.</summary>
internal sealed class Founder(MachineContext node, Founding election, ApplyQueue queue, MachineLog log, Prng random)
{
    public void Tick()
    {
        if (!node.Identity.Group.IsNone)
        {
            return;
        }

        if (election.Tick() is { } voters && !queue.IsCapturing && node.RefusedPeers.Count == 0)
        {
            var members = voters.Select(id => (id, node.AddressOf(id) ?? node.Address));
            queue.Capture(ReplicatedState.First(term: 1, node.Config.FirstStage, members));
        }

        node.Broadcast(election.Hello);
    }

    /// <summary>Founds the group, unless the election has changed while the snapshot was written.</summary>
    public void Take(Snapshot snapshot)
    {
        queue.EndCapture();
        var voters = node.Identity.Group.IsNone ? election.Tick() : null;
        if (voters is null || Configuration.Of(voters) != snapshot.Configuration)
        {
            node.Release(snapshot);
            return;
        }

        node.Effects.Add(new MachineEffect.Persist(RaftStorageFormat.FirstWrite(snapshot)));
        node.Save(MachineStore.AsFounder(node.Identity));
        node.State = ReplicatedState.Read(snapshot).State;
        node.Raft = new(node.Config.Raft, new(1, 0, 1, snapshot, [], null), random.Fork(), node.Now);
        node.Raft.UseFiles(node.Files, snapshot);
        log.Restore(snapshot);
        node.Note($"founded the group {node.Identity.Group} with {voters.Length} voters");
        node.Raft.Campaign(node.Now);
    }
}
