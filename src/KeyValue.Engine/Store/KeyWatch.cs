namespace Trefoil.KeyValue.Engine.Store;

/// <summary>One client's WATCH of one key. The first change of the key breaks it.</summary>
internal sealed class KeyWatch(int slot, byte[] key)
{
    private volatile bool _broken;

    /// <summary>The table that has the watch. SWAPDB changes it, under the locks of both tables.</summary>
    public int Slot { get; set; } = slot;

    public ReadOnlySpan<byte> Key => key;

    /// <summary>A change of any key of the table breaks it.</summary>
    public bool CoversTable { get; init; }

    /// <summary>The key was changed, removed or created. Set under the slot's lock.</summary>
    public bool IsBroken
    {
        get => _broken;
        set => _broken = value;
    }
}
