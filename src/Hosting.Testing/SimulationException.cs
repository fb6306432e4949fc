using System.Globalization;

namespace Trefoil.Hosting.Testing;

/// <summary>A seed of a <see cref="StateMachineSimulation{TMachine}"/> has failed.</summary>
public sealed class SimulationException : Exception
{
    internal SimulationException(int seed, TimeSpan at, Exception cause)
        : base(
            string.Create(CultureInfo.InvariantCulture, $"Seed {seed} failed at {at.TotalSeconds:F3} s: ")
                + $"{cause.Message} Replay({seed}, ...) shows what led to it.",
            cause is Violation ? null : cause) => Seed = seed;

    /// <summary>The seed to replay.</summary>
    public int Seed { get; }
}

/// <summary>A check of the simulation has failed.</summary>
internal sealed class Violation(string message) : Exception(message);
