using Trefoil.Hosting;
using Trefoil.Hosting.Testing;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Hosting;

/// <summary>Rolling deployments of a register, whose new version has the further command 0.</summary>
public sealed class UpgradeSimulationTests
{
    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    [Slow]
    public void No_node_serves_a_wrong_state_if_the_previous_version_throws(int nodes) =>
        new StateMachineSimulation<Register>(() => new(), Any) { Previous = Throwing, Nodes = nodes }
            .Run(Soak.Times(15, 300));

    [Fact]
    public void A_few_seeds_have_each_difference_and_each_recovery()
    {
        List<string> trace = [];
        for (var seed = 1; seed <= 4; seed++)
        {
            new StateMachineSimulation<Register>(() => new(), Any) { Previous = Throwing }.Replay(seed, trace.Add);
        }

        Assert.All(
            ["is rejected", "Apply threw", "Apply accepted", "recovered the state from", "applies its log again"],
            text => Assert.Contains(trace, line => line.Contains(text, StringComparison.Ordinal)));
    }

    [Fact]
    public void A_version_that_ignores_a_command_fails_unless_the_command_waits_for_all_members()
    {
        var newCommands = 0;
        var hasty = new StateMachineSimulation<Register>(() => new(), Any) { Previous = Ignoring };
        var patient = new StateMachineSimulation<Register>(() => new(), _ => [(byte)(newCommands++ % 2)])
        {
            Previous = Ignoring,
            PreviousCommand = random => [(byte)random.Next(1, 40)],
        };

        Assert.Contains("Both versions must", Assert.Throws<SimulationException>(() => hasty.Run(seeds: 3)).Message);
        patient.Run(seeds: 3);
        Assert.NotEqual(0, newCommands);
    }

    [Fact]
    public void A_snapshot_that_sees_later_commands_fails()
    {
        var simulation = new StateMachineSimulation<Register>(() => new() { CapturesLate = true }, Any)
        {
            Observe = register => register.Value,
        };

        Assert.Contains("After a restore", Assert.Throws<SimulationException>(() => simulation.Run(seeds: 5)).Message);
    }

    [Fact]
    public void An_async_snapshot_is_refused()
    {
        var simulation = new StateMachineSimulation<Register>(() => new() { IsAsync = true }, Any);

        Assert.Contains("must not be async", Assert.Throws<SimulationException>(() => simulation.Run(seeds: 1)).Message);
    }

    private static byte[] Any(Random random) => [(byte)random.Next(40)];

    private static Register Throwing() => new() { Zero = _ => throw new NotSupportedException("unknown command") };

    private static Register Ignoring() => new() { Zero = value => value };

    private sealed class Register : IStreamingStateMachine
    {
        public Func<long, long> Zero { get; init; } = value => ~value;

        public bool CapturesLate { get; init; }

        public bool IsAsync { get; init; }

        public long Value { get; private set; }

        public byte[] Apply(ReadOnlySpan<byte> command) =>
            BitConverter.GetBytes(Value = command[0] == 0 ? Zero(Value) : (31 * Value) + command[0]);

        public Action<Stream> CaptureSnapshot()
        {
            var value = Value;
            return IsAsync
                ? async stream => await stream.WriteAsync(BitConverter.GetBytes(value))
                : stream => stream.Write(BitConverter.GetBytes(CapturesLate ? Value : value));
        }

        public void Restore(Stream snapshot) => Value = new BinaryReader(snapshot).ReadInt64();
    }
}
