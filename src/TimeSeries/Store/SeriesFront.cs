using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Trefoil.TimeSeries.Store;

/// <summary>How far a series has come, in versions and in time: tells of most points that nothing newer can be there,
/// without a look. For the writer, except <see cref="EndsBefore"/>.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)] // It begins a SeriesState, whose flags follow it without padding.
internal struct SeriesFront
{
    private ulong _newest; // LSN of the record that brought its version

    /// <summary>No value of the series has a higher one.</summary>
    public ulong Version { get; private set; }

    /// <summary>The series has no later point, if it <see cref="KnowsLast"/>.</summary>
    public long LastNs { get; private set; }

    /// <summary>Whether the last time of what is flushed was looked up, or there was nothing.</summary>
    public bool KnowsLast { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public bool HasBegun { get; private set; }

    /// <summary><see cref="Take"/> was told of a point that is not the latest, since this was cleared.</summary>
    public bool HadLatePoint { get; set; }

    /// <param name="version">No value of the series has a higher one.</param>
    public void Begin(ulong version) => (Version, LastNs, HasBegun) = (version, long.MinValue, true);

    /// <summary>True if no committed point is as late as a time. Any thread: a point is noted before its
    /// commit.</summary>
    public bool EndsBefore(long timeNs) => KnowsLast && LastNs < timeNs;

    /// <summary>Takes note of copied rows, by their highest version and their last time.</summary>
    public void Cover(ulong version, long lastNs) =>
        (Version, LastNs) = (Math.Max(Version, version), Math.Max(LastNs, lastNs));

    /// <summary>Takes note of a point; false if the series may have something newer at its time.</summary>
    /// <remarks>The first point of a record decides for all that follow: among those of one record the last counts.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Take(ulong version, ulong lsn, long timeNs)
    {
        if (version > Version)
        {
            (Version, _newest) = (version, lsn);
        }

        var isNews = _newest == lsn || (KnowsLast && timeNs > LastNs);
        HadLatePoint |= timeNs <= LastNs;
        LastNs = Math.Max(LastNs, timeNs);
        return isNews;
    }

    /// <summary>The last time of what was flushed when the store was opened, or later; <see cref="long.MinValue"/> if nothing was.</summary>
    public void Know(long flushedNs)
    {
        LastNs = Math.Max(LastNs, flushedNs);
        KnowsLast = true;
    }
}
