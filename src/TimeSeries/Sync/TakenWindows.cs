namespace Trefoil.TimeSeries.Sync;

/// <summary>Windows that were brought from a node and differ all the same, with what they were there: as long as they are that, there is nothing new in them.</summary>
/// <remarks>This side may have more, or have refused some: points older than its retention policies keep. Without this they would come again with each comparison. One owner.</remarks>
internal sealed class TakenWindows
{
    /// <summary>Windows that are kept at most; then they are forgotten, and brought once more. 4 MiB.</summary>
    public const int Max = 100_000;

    private readonly Dictionary<(int Shard, long StartNs), (ulong Digest, bool IsWhole)> _windows = []; // looked up, never walked

    /// <summary>Lets go of all: what was refused may be taken now.</summary>
    public void Clear() => _windows.Clear();

    /// <summary>Whether all points were taken of a window as it is now; null if it was not brought.</summary>
    internal bool? Find(int shard, PartDigest window) =>
        _windows.TryGetValue((shard, window.Key), out var taken) && taken.Digest == window.Digest ? taken.IsWhole : null;

    internal void Add(int shard, long startNs, ulong digest, bool isWhole)
    {
        if (_windows.Count >= Max)
        {
            _windows.Clear();
        }

        _windows[(shard, startNs)] = (digest, isWhole);
    }
}
