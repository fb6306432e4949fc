namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>A bounded part of a walk through nested trees. The cursor is the path: six bits for each level.</summary>
/// <remarks>Changes between steps shift the path, so some blocks are visited twice or left for the next pass.</remarks>
internal struct DefragmentStep(ulong cursor)
{
    private const int Bits = 6;
    private const int Levels = 64 / Bits;

    private int _budget = 128;

    public ulong Cursor { get; private set; } = cursor;

    /// <summary>The child at which to resume at this depth.</summary>
    public readonly int First(int depth) => depth < Levels ? (int)(Cursor >> Shift(depth)) & ((1 << Bits) - 1) : 0;

    /// <summary>Moves the cursor to the start of a later child. False if the step should end there.</summary>
    public bool MoveTo(int depth, int child)
    {
        if (depth >= Levels)
        {
            return true;
        }

        Cursor = (Cursor & ~(ulong.MaxValue >> (Bits * depth))) | ((ulong)child << Shift(depth));
        return --_budget > 0;
    }

    private static int Shift(int depth) => 64 - (Bits * (depth + 1));
}
