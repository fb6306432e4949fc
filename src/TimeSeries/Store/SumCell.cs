namespace Trefoil.TimeSeries.Store;

/// <summary>The values that one sum stands for: those of a window or a slice of time, of one version or of any.</summary>
/// <param name="StartNs">The first time.</param>
/// <param name="Bits">It is 2^this ns long.</param>
/// <param name="Version">0 stands for any.</param>
internal readonly record struct SumCell(long StartNs, int Bits, ulong Version)
{
    /// <summary>About 73 minutes and 69 seconds.</summary>
    public const int WindowBits = 42, SliceBits = 36;

    public long WindowNs => StartNs >> WindowBits << WindowBits;

    public bool IsWindow => Bits == WindowBits;
}

/// <summary>Chooses the cell of a value. Recent values get small cells, because repair asks about them.</summary>
/// <remarks>Any choice gives right answers: what the cells cannot tell is read from the points.</remarks>
internal readonly struct SumGrain
{
    /// <summary>30 seconds. A repair leaves out the versions of the last two before it began.</summary>
    private const ulong RecentVersions = 30_000ul << CounterBits;

    private const int CounterBits = 16;

    private readonly ulong _newestOldVersion;
    private readonly long _window;

    public SumGrain(ulong highestVersion)
    {
        _newestOldVersion = highestVersion - Math.Min(highestVersion, RecentVersions);
        _window = ((long)(highestVersion >> CounterBits) * 1_000_000) >> SumCell.WindowBits;
    }

    public ulong VersionOf(ulong version) => version > _newestOldVersion ? version : 0;

    public SumCell CellOf(long timeNs, ulong version)
    {
        var isCurrent = Math.Abs((timeNs >> SumCell.WindowBits) - _window) <= 1;
        var bits = isCurrent ? SumCell.SliceBits : SumCell.WindowBits;
        return new(timeNs >> bits << bits, bits, VersionOf(version));
    }

    /// <summary>The cell that takes over the values of one that may no longer be recent.</summary>
    public SumCell Coarsen(SumCell cell) =>
        cell.IsWindow ? cell with { Version = VersionOf(cell.Version) } : CellOf(cell.StartNs, cell.Version);
}
