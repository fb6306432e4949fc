using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <summary>Cleanup of an ended migration, on the primary that may hold keys of slots it does not own.</summary>
internal sealed class Cleaning(MigrationRecord record, MigrationRole role, bool isNeeded)
{
    private int _range;
    private int _done;

    public MigrationRecord Record => record;

    /// <summary>This side's role while the migration ran.</summary>
    public MigrationRole Role => role;

    public PendingProposal Pending { get; } = new();

    /// <summary>The longest freeze while the migration ran; for display.</summary>
    public TimeSpan LongestFreeze { get; init; }

    public bool IsDone => !isNeeded || _range == record.Ranges.Count;

    /// <summary>The WAL's last LSN after the clearing was logged.</summary>
    public ulong ClearedLsn { get; set; }

    /// <summary>The next range to clear, of at most <paramref name="most"/> slots.</summary>
    public SlotRange Next(int most)
    {
        var range = record.Ranges[_range];
        var start = range.Start + _done;
        var end = Math.Min(range.End, start + most - 1);
        _done += end - start + 1;
        if (end == range.End)
        {
            (_range, _done) = (_range + 1, 0);
        }

        return new SlotRange(start, end);
    }
}
