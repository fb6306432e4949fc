using System.Net.Sockets;
using Trefoil.Cli.Local;

namespace Trefoil.Cluster.Harness;

/// <summary>Hands out disjoint loopback ports below the ephemeral range. None is handed out twice in a test run.</summary>
/// <remarks>A port that was free when probed may be bound much later, or again after a kill, so probing is not enough.</remarks>
internal static class Ports
{
    private const int FirstSingle = 21_000;
    private const int Singles = 11_000;

    // A local cluster uses base + 100 * kind + node for six kinds, so ten clusters of nine nodes interleave in 600.
    private const int FirstBase = 10_000;
    private const int Bases = 130;

    // Where a run begins depends on its pid, so that two runs on one machine rarely meet.
    private static int _single = Environment.ProcessId % 100 * 100;
    private static int _base = Environment.ProcessId % 13 * 10;

    /// <summary>The first of so many consecutive ports.</summary>
    public static int Take(int count = 1) => Enumerable.Range(0, Singles)
        .Select(_ => FirstSingle + ((Interlocked.Add(ref _single, count) - count) % Singles))
        .First(first => Enumerable.Range(first, count)
            .All(port => !IsForDrills(port) && FreePorts.IsFree(port, SocketType.Stream)));

    /// <summary>A base port for <c>trefoil local up</c>.</summary>
    public static int TakeBase(int nodes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, 9);
        return Enumerable.Range(0, Bases).Select(_ => Interlocked.Increment(ref _base) % Bases)
            .Select(index => FirstBase + (index / 10 * 600) + (index % 10 * 10))
            .First(candidate => !IsForDrills(candidate + 1) && FreePorts.FirstTaken(candidate, nodes) is null);
    }

    /// <summary>A drill of one node chooses its own ports, each one above a multiple of 100.</summary>
    private static bool IsForDrills(int port) => port % 100 == 1;
}
