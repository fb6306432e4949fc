using Trefoil.Storage.Files;

namespace Trefoil.TimeSeries.Store;

/// <summary>Moves new series into the garbage collector's old generation, a few thousand at a time.</summary>
/// <remarks>
/// A collection stops all threads for as long as it copies survivors, and the collector waits the longer the more
/// survives. Left alone, it would copy hundreds of thousands of series at once, which outlasts an election timeout.
/// </remarks>
internal sealed class SeriesPromotion
{
    private const int MostYoungSeries = 2048;

    private int _young;

    public void Count()
    {
        if (++_young == MostYoungSeries)
        {
            _young = 0;
            Priorities.Run(WorkPriority.Critical, static () => GC.Collect(1)); // Keys wait for it.
        }
    }
}
