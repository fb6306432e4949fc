namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>Limits on a <c>SlotReader</c> slice. Work is counted, not timed, for determinism.</summary>
/// <param name="Work">Work per slice: bytes, plus <see cref="ItemWork"/> per key or element.</param>
/// <param name="LargeBytes">A value that takes more memory is read element by element.</param>
/// <param name="Pauses">Whether the reader pauses between slices while the lock is contended.</param>
internal sealed record SliceLimits(int Work, int LargeBytes, bool Pauses)
{
    /// <summary>Reaching an item costs about as much time as copying this many bytes.</summary>
    public const int ItemWork = 192;

    /// <summary>About a thousand small keys.</summary>
    public static SliceLimits Default { get; } = new(256 << 10, 64 << 10, Pauses: true);
}
