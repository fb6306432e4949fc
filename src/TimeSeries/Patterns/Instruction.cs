namespace Trefoil.TimeSeries.Patterns;

/// <summary>What an <see cref="Instruction"/> does.</summary>
internal enum Step : byte
{
    /// <summary>Consumes the code point in the argument.</summary>
    Literal,

    /// <summary>Consumes a code point of the set.</summary>
    Set,

    /// <summary>Continues at the offset in the argument.</summary>
    Jump,

    /// <summary>Continues both at the next instruction and at the offset in the argument.</summary>
    Split,

    /// <summary>Continues if the <see cref="Boundary"/> in the argument holds.</summary>
    Assert,

    Match,
}

/// <summary>What can hold between two code points.</summary>
[Flags]
internal enum Boundary
{
    None = 0,
    TextStart = 1,
    TextEnd = 2,
    LineStart = 4,
    LineEnd = 8,
    Word = 16,
    NotWord = 32,
}

/// <summary>One state of a pattern's NFA. Offsets are relative, so a run of instructions can be copied.</summary>
internal readonly record struct Instruction(Step Step, int Argument = 0, Predicate<int>? Set = null);
