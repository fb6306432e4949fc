namespace Trefoil.Simulator.Clients;

/// <summary>Which databases a key may be in.</summary>
internal enum Area
{
    /// <summary>Two databases that clients swap.</summary>
    Swapped,

    /// <summary>One that stays as it is.</summary>
    Fixed,

    /// <summary>One that clients flush.</summary>
    Flushed,
}

/// <summary>Keys that only go forward through stages, each reached by one atomic command. At stage 0 none exists.</summary>
/// <param name="stages">The keys that exist at stage 1, 2 and so on.</param>
internal sealed class Item(params (Area Area, string Key)[][] stages)
{
    /// <summary>The keys that exist at each stage.</summary>
    public IReadOnlyList<(Area Area, string Key)[]> Stages { get; } = [[], .. stages];

    public IReadOnlyList<(Area Area, string Key)> Keys { get; } = [.. stages.SelectMany(keys => keys).Distinct()];

    /// <summary>The last stage that a client has asked for.</summary>
    public int Asked { get; set; } = 1;

    /// <summary>The last stage that a client was told of.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>What its transaction also did: an amount that it moved between two accounts.</summary>
    public (int From, int To, int Amount)? Transfer { get; init; }

    /// <summary>Its transaction also swapped the two databases.</summary>
    public bool IsSwap { get; init; }

    public void Acknowledge(int stage) => Acknowledged = Math.Max(Acknowledged, stage);
}
