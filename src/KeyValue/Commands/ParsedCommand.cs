namespace Trefoil.KeyValue.Commands;

/// <summary>A command of a pipeline that was parsed ahead.</summary>
internal struct ParsedCommand
{
    /// <summary>What its name stands for; null if unknown.</summary>
    public CommandSpec? Spec;

    /// <summary>Bytes on the wire.</summary>
    public int Length;

    /// <summary>Where its arguments begin in the batch's ranges.</summary>
    public int FirstRange;

    /// <summary>Arguments, the name included.</summary>
    public int Count;

    /// <summary>The slot of argument 1 if that is its first key, else -1.</summary>
    public int Slot;

    /// <summary>The hash of that key, if there is a slot.</summary>
    public uint Hash;

    /// <summary>It is quick and small, and the next one is the same command (see <see cref="CommandTimer"/>).</summary>
    public bool SharesClock;
}
