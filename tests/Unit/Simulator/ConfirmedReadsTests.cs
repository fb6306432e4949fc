using Trefoil.Cli.Simulate;
using Trefoil.Replication;
using Trefoil.Simulator;
using Trefoil.Simulator.Nodes;
using Trefoil.Simulator.Planting;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Simulator;

/// <summary>Clusters with <c>confirm_reads</c> pass the same checks as others.</summary>
public sealed class ConfirmedReadsTests
{
    [Theory]
    [InlineData("standalone")]
    [InlineData("partitions")]
    [Slow]
    public void Replies_that_wait_for_a_heartbeat_break_no_rule(string scenario)
    {
        var confirming = new Confirming();
        var planted = new PlantedBug("confirm_reads", "nothing", "", "", 0, 0) { Plant = _ => confirming };

        for (var seed = 1UL; seed <= 3; seed++)
        {
            var options = ScenarioCatalog.Find(scenario)!.OptionsOf(seed);
            Assert.Null(Simulation.Run(options with { Planted = planted }).Failure);
        }

        Assert.NotEqual(0, confirming.Waits);
    }

    private sealed class Confirming : Sabotage
    {
        public int Waits { get; private set; }

        public override IServedKeys Keys(SimulatedMember member, IServedKeys keys)
        {
            member.Keys.Server.Gate.ConfirmsReplies = true;
            return keys;
        }

        public override ReplicaInput? Told(SimulatedNode node, ReplicaInput input)
        {
            Waits += input is ReplicaInput.HeartbeatAwaited ? 1 : 0;
            return input;
        }
    }
}
