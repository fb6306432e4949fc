using Trefoil.Replication.Quorums;

namespace Trefoil.Assertions.Cluster;

/// <summary>How many durable copies a write waits for before its client hears back. Names and meanings are published: they stay.</summary>
internal enum AckLevel
{
    /// <summary>One: where it was taken.</summary>
    Local,

    /// <summary>Two.</summary>
    One,

    /// <summary>A majority of as many as the range has owners: the default.</summary>
    Quorum,

    /// <summary>Every owner itself.</summary>
    All,
}

/// <summary>What the levels of acknowledgement ask for.</summary>
internal static class AckLevels
{
    /// <summary>Reads a level; <see cref="AckLevel.Quorum"/> for null, false for what is none.</summary>
    public static bool TryParse(string? text, out AckLevel level)
    {
        level = text switch
        {
            "local" => AckLevel.Local,
            "one" => AckLevel.One,
            "all" => AckLevel.All,
            _ => AckLevel.Quorum,
        };
        return text is null or "local" or "one" or "quorum" or "all";
    }

    /// <summary>The name that clients give.</summary>
    public static string NameOf(AckLevel level) => level switch
    {
        AckLevel.Local => "local",
        AckLevel.One => "one",
        AckLevel.Quorum => "quorum",
        _ => "all",
    };

    public static WritePolicy PolicyOf(AckLevel level) => level switch
    {
        AckLevel.Local => WritePolicy.ClaimsLocal,
        AckLevel.One => WritePolicy.ClaimsOne,
        AckLevel.Quorum => WritePolicy.ClaimsQuorum,
        _ => WritePolicy.ClaimsAll,
    };

    /// <summary>Durable copies that a level asks for.</summary>
    /// <param name="level">Which.</param>
    /// <param name="owners">How many owners serve the range.</param>
    public static int CopiesOf(AckLevel level, int owners) => PolicyOf(level).CopiesOf(owners);
}
