namespace Trefoil.KeyValue.Commands;

/// <summary>A command of a pipeline that was parsed ahead.</summary>
internal struct ParsedCommand
{
    /// <summary>Null if the command name is unknown.</summary>
    public CommandSpec? Spec;

    /// <summary>Bytes on the wire.</summary>
    public int Length;

    /// <summary>Index of its first argument in the batch's ranges.</summary>
    public int FirstRange;

    /// <summary>The argument count, including the name.</summary>
    public int Count;

    /// <summary>The slot of argument 1 if that is its first key, else -1.</summary>
    public int Slot;

    /// <summary>The same, or else the slot of a script's first key. It serves only to prefetch.</summary>
    public int LikelySlot;

    /// <summary>The hash of the key, if there is a likely slot.</summary>
    public uint Hash;

    /// <summary>The command is fast and small, and the next is the same (see <see cref="CommandTimer"/>).</summary>
    public bool SharesClock;
}
