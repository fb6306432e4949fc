namespace Trefoil.Replication;

/// <summary>What a member has recorded on disk about its acknowledgements, for its next start.</summary>
internal enum AckMark : byte
{
    /// <summary>All that it acknowledged is synced.</summary>
    Synced,

    /// <summary>It acknowledges records that only the kernel has. A power failure turns this into <see cref="Incomplete"/>.</summary>
    Unsynced,

    /// <summary>It may have lost records that it acknowledged, so it is no witness in an election.</summary>
    Incomplete,
}
