using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>What waits for a change of the topology, while another thread shows it.</summary>
public sealed class ConsensusClusterSourceTests
{
    /// <summary>Without a fence about one wait in three thousand that begin at that very moment was never woken: SETSLOT then failed after five seconds.</summary>
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Who_begins_to_wait_for_a_change_as_it_is_shown_does_not_miss_it()
    {
        var rounds = Soak.Times(10_000, 200_000);
        var machine = new TopologyMachine();
        var source = new ConsensusClusterSource(
            new NodeId(1, 1), machine.Topology, new NodeEndpoints("127.0.0.1"), new Keyspace(), TimeProvider.System);
        var round = 0;
        var control = new Thread(() =>
        {
            for (var next = 1; next <= rounds; next++)
            {
                machine.Skip((ulong)next);
                SpinWait.SpinUntil(() => Volatile.Read(ref round) >= next);
                Thread.SpinWait(next % 64);
                source.Publish(machine.Topology);
            }
        });
        control.Start();
        try
        {
            for (var next = 1; next <= rounds; next++)
            {
                Volatile.Write(ref round, next);
                Thread.SpinWait(next / 64 % 64);
                Assert.True(await source.ShowsAsync((ulong)next, TestContext.Current.CancellationToken), "who waited was not woken");
            }
        }
        finally
        {
            Volatile.Write(ref round, rounds);
            control.Join();
        }
    }
}
