using System.Runtime.CompilerServices;
using Trefoil.Simulator.Clients;

namespace Trefoil.Simulator;

/// <summary>How a run ended.</summary>
/// <param name="Seed">Its seed.</param>
/// <param name="TraceHash">A hash of everything that happened: equal for equal runs.</param>
/// <param name="VirtualTime">How long it took in there.</param>
/// <param name="Counts">What happened how often.</param>
/// <param name="Failure">What an oracle objected to; null when nothing did.</param>
/// <param name="TraceTail">The last lines of the trace, oldest first; empty without a failure.</param>
internal sealed record SimulationResult(
    ulong Seed, ulong TraceHash, TimeSpan VirtualTime, SimulationCounts Counts, string? Failure, IReadOnlyList<string> TraceTail)
{
    /// <summary>The oracle that objected; null if none did, also when the code under test threw.</summary>
    internal string? Oracle { get; init; }

    internal IReadOnlyList<Phase> Phases { get; init; } = [];
}

/// <summary>An oracle saw what must never be. Ends the run; never leaves it.</summary>
internal sealed class OracleViolation(string message, [CallerFilePath] string file = "") : Exception(message)
{
    /// <summary>The class that raised it, taken from the name of its source file.</summary>
    public string Oracle { get; } = file.Split('/', '\\')[^1].Split('.')[0];
}
