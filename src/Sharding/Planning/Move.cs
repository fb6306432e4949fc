namespace Trefoil.Sharding.Planning;

/// <summary>Slots that move between two primaries, given by id. The ranges are ascending and not empty.</summary>
internal sealed record Move(string Source, string Target, IReadOnlyList<SlotRange> Ranges)
{
    public int Count => SlotRanges.Count(Ranges);
}

/// <summary>A primary and the slots that may be taken from it.</summary>
internal sealed record Holder(string Id, IReadOnlyList<SlotRange> Ranges)
{
    public int Count => SlotRanges.Count(Ranges);
}
