namespace Trefoil.Simulator.Clients;

/// <summary>Which databases a key may be in.</summary>
internal enum Area
{
    /// <summary>Two databases that clients swap.</summary>
    Swapped,

    /// <summary>A database that is never swapped or flushed.</summary>
    Fixed,

    /// <summary>A database that clients flush.</summary>
    Flushed,
}

/// <summary>Keys that advance through stages, one atomic command per stage. At stage 0 none exists.</summary>
/// <param name="stages">The keys that exist at stage 1, 2 and so on.</param>
internal sealed class Item(params (Area Area, string Key)[][] stages)
{
    public IReadOnlyList<(Area Area, string Key)[]> Stages { get; } = [[], .. stages];

    public IReadOnlyList<(Area Area, string Key)> Keys { get; } = [.. stages.SelectMany(keys => keys).Distinct()];

    /// <summary>The last stage that a client requested.</summary>
    public int Asked { get; set; } = 1;

    public int Acknowledged { get; private set; }

    /// <summary>The amount that the item's transaction also moved between two accounts.</summary>
    public (int From, int To, int Amount)? Transfer { get; init; }

    /// <summary>Whether the item's transaction also swapped the two databases.</summary>
    public bool IsSwap { get; init; }

    public void Acknowledge(int stage) => Acknowledged = Math.Max(Acknowledged, stage);
}
