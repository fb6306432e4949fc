using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster.Moving;

/// <summary>One migration: the slots in <paramref name="Move"/>, which are part of the plan's move number
/// <paramref name="Index"/>.</summary>
internal sealed record Job(int Index, Move Move)
{
    /// <summary>The migration's name, once it has begun.</summary>
    public string Name { get; init; } = "";

    /// <summary>The highest byte count seen, since a node may forget it once the migration ends.</summary>
    public long Bytes { get; init; }

    /// <summary>Splits a plan into jobs, round-robin over its moves, so jobs that can overlap are adjacent.</summary>
    public static IReadOnlyList<Job> Of(IReadOnlyList<Move> moves, int mostSlots) =>
    [
        .. moves.SelectMany((move, index) => MovePlan.Jobs([move], mostSlots).Select((piece, turn) => (Job: new Job(index, piece), turn)))
            .OrderBy(entry => entry.turn).Select(entry => entry.Job),
    ];
}
