using Trefoil.Sharding;

namespace Trefoil.Replication.Quorums;

/// <summary>How many durable copies a write needs before its client hears that it is written, where owners are equals.</summary>
internal enum Consistency
{
    /// <summary>One, wherever it is: with an owner, or as a hint for one that is away.</summary>
    Any,

    /// <summary>One, with an owner.</summary>
    One,

    /// <summary>⌊n/2⌋ + 1 of n owners.</summary>
    Quorum,

    /// <summary>All owners.</summary>
    All,
}

/// <summary>What the levels are called, and what they ask for.</summary>
internal static class Consistencies
{
    /// <summary>Reads a level as clients write it, in any case; false for what is none.</summary>
    public static bool TryParse(string text, out Consistency level) => Enum.TryParse(text, ignoreCase: true, out level) && Enum.IsDefined(level) && !char.IsDigit(text[0]);

    /// <summary>What a cluster's mode asks for. Asynchronous waits for no owner, but an acknowledged write is on a disk.</summary>
    public static Consistency Of(ReplicationMode mode) => mode switch
    {
        ReplicationMode.Synchronous => Consistency.All,
        ReplicationMode.Quorum => Consistency.Quorum,
        _ => Consistency.Any,
    };

    /// <summary>Copies that a level needs.</summary>
    /// <param name="level">Which.</param>
    /// <param name="owners">How many the map names, 1 or more: the living and the dead.</param>
    public static int CopiesOf(Consistency level, int owners) => level switch
    {
        Consistency.Quorum => RequiredAcks.Of(ReplicationMode.Quorum, owners),
        Consistency.All => owners,
        _ => 1,
    };
}
