using Trefoil.KeyValue.Store;

namespace Trefoil.KeyValue.Slices;

/// <summary>How much a <see cref="SlotReader"/> does at a time. Work is counted, not timed, so runs repeat.</summary>
/// <param name="Work">A slice ends after this much: bytes, and <see cref="ItemWork"/> per key or element.</param>
/// <param name="LargeBytes">A value that takes more memory is read element by element.</param>
/// <param name="Pauses">Whether the reader waits between slices while others want the lock.</param>
internal sealed record SliceLimits(int Work, int LargeBytes, bool Pauses)
{
    /// <summary>Reaching an item costs about as much time as copying this many bytes.</summary>
    public const int ItemWork = 192;

    /// <summary>About a thousand small keys.</summary>
    public static SliceLimits Default { get; } = new(256 << 10, 64 << 10, Pauses: true);
}
