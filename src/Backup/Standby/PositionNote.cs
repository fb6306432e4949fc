using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Primitives;

namespace Trefoil.Backup.Standby;

/// <summary>Tells a prune, from time to time, which segments a standby still needs.</summary>
internal sealed class PositionNote(BackupRepository repository, ClusterId standby)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Complaint _unwritable = new(
        repository, "Cannot note the standby's position, so a prune may remove segments that it needs.",
        "The standby's position is noted again.");

    private long? _notedAt;

    /// <summary>A follower with read-only credentials goes on without a note.</summary>
    public async Task RenewAsync(ClusterId source, long segment, CancellationToken cancellation)
    {
        if (_notedAt is { } at && repository.Time.GetElapsedTime(at) < Interval)
        {
            return;
        }

        _notedAt = repository.Time.GetTimestamp();
        try
        {
            await new StandbyNotes(repository, $"{source}").KeepFromAsync($"{standby}", segment, cancellation);
            _unwritable.Clear();
        }
        catch (BackupFailure failure)
        {
            _unwritable.Fail(failure.Message);
        }
    }
}
