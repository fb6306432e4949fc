using Trefoil.Hosting;
using Trefoil.Hosting.Testing;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Hosting;

/// <summary>The toolkit's Raft in its own testing package, and that package with wrong state machines.</summary>
public sealed class SimulationTests
{
    public enum Bug
    {
        None,
        SnapshotOmitsAField,
        RestoreKeepsOldEntries,
        UsesStateOutsideTheMachine,
        Throws,
    }

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [Slow]
    public void A_correct_state_machine_passes(int nodes) => Of(Bug.None, nodes).Run(Soak.Times(15, 800));

    [Theory]
    [InlineData(Bug.SnapshotOmitsAField, "returned 0x")]
    [InlineData(Bug.RestoreKeepsOldEntries, "After a restore at command")]
    [InlineData(Bug.UsesStateOutsideTheMachine, "Apply must depend only on the state")]
    [InlineData(Bug.Throws, "the set is too large")]
    public void A_planted_bug_fails_and_replays_from_its_seed(Bug bug, string message)
    {
        var failure = Assert.Throws<SimulationException>(() => Of(bug).Run(seeds: 20));
        List<string> first = [], second = [];

        var again = Assert.Throws<SimulationException>(() => Of(bug).Replay(failure.Seed, first.Add));
        Assert.Throws<SimulationException>(() => Of(bug).Replay(failure.Seed, second.Add));

        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Equal(failure.Message, again.Message);
        Assert.Equal(first, second);
        Assert.Contains(first, line => line.Contains("founded the group", StringComparison.Ordinal));
    }

    [Fact]
    public void A_few_seeds_have_every_fault_and_every_change_of_members()
    {
        List<string> trace = [];
        for (var seed = 1; seed <= 15; seed++)
        {
            Of(Bug.None, nodes: 4).Replay(seed, trace.Add);
        }

        Assert.All(
            [
                "is killed", "loses power", "loses its disk", "pauses", "are cut off one way", "has left",
                "becomes a learner", "becomes a voter", "stops replicating", "removing", "blocks for", "is stopping",
                "moves to feature level 4",
            ],
            text => Assert.Contains(trace, line => line.Contains(text, StringComparison.Ordinal)));
    }

    private static StateMachineSimulation<ByteSet> Of(Bug bug, int nodes = 3)
    {
        var instances = 0;
        return new(() => new(bug, (byte)++instances), random => [(byte)random.Next(40)])
        {
            Nodes = nodes,
            Observe = set => string.Join(' ', set.Items),
        };
    }

    /// <summary>A command adds or removes a byte, and returns the number of commands so far.</summary>
    private sealed class ByteSet(Bug bug, byte instance) : IStateMachine
    {
        private int _commands;

        public SortedSet<byte> Items { get; } = [];

        public byte[] Apply(ReadOnlySpan<byte> command)
        {
            _ = Items.Remove(command[0]) || Items.Add(command[0]);
            return bug == Bug.Throws && Items.Count > 22 ? throw new InvalidOperationException("the set is too large.")
                : bug == Bug.UsesStateOutsideTheMachine ? [instance]
                : BitConverter.GetBytes(++_commands);
        }

        public byte[] Snapshot() =>
            [.. BitConverter.GetBytes(bug == Bug.SnapshotOmitsAField ? 0 : _commands), .. Items];

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
            Items.RemoveWhere(_ => bug != Bug.RestoreKeepsOldEntries);
            Items.UnionWith(snapshot[sizeof(int)..].ToArray());
            _commands = BitConverter.ToInt32(snapshot);
        }
    }
}
