using System.Collections.Concurrent;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Backup;

/// <summary>Holds a node's WALs for its archives, within one budget of bytes. Thread-safe.</summary>
/// <param name="budget">0 holds nothing.</param>
/// <param name="time">The node's clock.</param>
internal sealed class ArchiveHolds(long budget, TimeProvider time)
{
    private readonly ConcurrentDictionary<WalHold, (string Model, Func<NodeId> Log)> _holds = [];

    public long Budget => budget;

    public long Bytes => _holds.Keys.Sum(hold => hold.Bytes);

    /// <summary>Call it before the log is opened, and <see cref="Close"/> after the log is closed.</summary>
    /// <param name="disk">The log's disk.</param>
    /// <param name="directory">The log's directory.</param>
    /// <param name="model">As in <see cref="StoredLog"/>.</param>
    /// <param name="log">Gives the log's current id.</param>
    /// <param name="isWritten">False if the model runs without a log.</param>
    /// <returns>Null if the log is not held. What an earlier run held is then deleted.</returns>
    public WalHold? Open(IDisk disk, string directory, string model, Func<NodeId> log, bool isWritten = true)
    {
        var hold = new WalHold(disk, directory, time);
        if (budget == 0 || !isWritten)
        {
            hold.End();
            return null;
        }

        _holds[hold] = (model, log);
        return hold;
    }

    public void Close(WalHold? hold)
    {
        if (hold is not null)
        {
            _holds.TryRemove(hold, out _);
        }
    }

    /// <summary>Serves <see cref="HoldReport.Call"/>.</summary>
    /// <exception cref="DiskFailure">A sync has failed.</exception>
    public void Report(ReadOnlySpan<byte> request)
    {
        var report = HoldReport.TryRead(request) ?? throw BackupRefusal.Malformed(
            "the body is not an archive's position of this version: use the node's version of trefoil");
        try
        {
            foreach (var (hold, (model, log)) in _holds)
            {
                hold.Report(report.Archive, report.LsnOf(model, log()));
            }
        }
        catch (IOException error) when (error is not DiskFailure)
        {
            throw BackupRefusal.Busy($"the archive's position cannot be saved in data_dir: {error.Message}");
        }
    }

    /// <summary>Deletes what no archive needs, and then what exceeds the budget or the room on the disk.</summary>
    /// <returns>Whether anything was deleted that an archive needs.</returns>
    public bool Trim(long room)
    {
        foreach (var hold in _holds.Keys)
        {
            hold.Release();
        }

        var (limit, hasGivenWay) = (Math.Clamp(room, 0, budget), false);
        for (; Bytes > limit; hasGivenWay = true)
        {
            _holds.Keys.MaxBy(hold => hold.Bytes)?.GiveWay();
        }

        return hasGivenWay;
    }
}
