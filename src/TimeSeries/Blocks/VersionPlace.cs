namespace Trefoil.TimeSeries.Blocks;

/// <summary>Where a flush puts the <see cref="VersionBlock"/> of a group.</summary>
internal enum VersionPlace
{
    /// <summary>The store has no shards yet, and so no versions.</summary>
    None,

    /// <summary>Under a key of its own, which feature level 5 needs.</summary>
    OwnKey,

    /// <summary>In the block of times, for at most <see cref="VersionBlock.MaxInlineRows"/> rows.</summary>
    InlineIfFew,
}
