namespace Trefoil.KeyValue.Scripting;

/// <summary>What a script declares in its first line, or a function when it is registered.</summary>
[Flags]
internal enum ScriptFlags
{
    None = 0,
    NoWrites = 1 << 0,
    AllowOom = 1 << 1,
    AllowStale = 1 << 2,
    NoCluster = 1 << 3,
    AllowCrossSlotKeys = 1 << 4,

    /// <summary>A script without a shebang. It starts in any case, and a write is refused when it is tried.</summary>
    Undeclared = 1 << 5,
}
