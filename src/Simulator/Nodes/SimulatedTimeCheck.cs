using Trefoil.Assertions.Cluster;

namespace Trefoil.Simulator.Nodes;

/// <summary>Has the peers confirm a starting node's time by the <see cref="JumpRules"/>.</summary>
internal sealed class SimulatedTimeCheck(SimulatedNode node, Simulation world)
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    public ClockTrust Trust { get; private set; }

    public void Start()
    {
        node.Clock.CorrectionMs = 0;
        var hasPeers = node.Control.Topology.Machines.Count > ClockComparison.FewestPeers;
        Trust = hasPeers && world.Sabotage.DoubtsClocks ? ClockTrust.Doubted : ClockTrust.Assumed;
        Compare();
    }

    private void Compare()
    {
        var (answers, sentMs) = (new List<PeerTime>(), node.Clock.MachineMs);
        foreach (var peer in world.Nodes.Where(peer => peer != node && peer.Up))
        {
            world.Network.Send(world.Now, node.Index, peer.Index, () =>
            {
                var wallMs = peer.Clock.MachineMs;
                long? correctionMs = peer.TimeCheck.Trust == ClockTrust.Confirmed ? peer.Clock.CorrectionMs : null;
                world.Network.Send(world.Now, peer.Index, node.Index, () =>
                {
                    var wall = ClockReading.Of(sentMs, wallMs, node.Clock.MachineMs);
                    answers.Add(new(wall, wall.AheadMs + correctionMs));
                });
            });
        }

        node.Members.Own.After(Round, () => Judge(answers));
    }

    private void Judge(List<PeerTime> answers)
    {
        if (JumpRules.CorrectionMs(answers, Trust, node.Clock.CorrectionMs) is { } correctionMs)
        {
            (node.Clock.CorrectionMs, Trust) = (correctionMs, ClockTrust.Confirmed);
        }
        else
        {
            Compare();
        }
    }
}
