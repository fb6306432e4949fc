using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Reads the changes of one model into the buffer, so that a slow model does not hold up the others.</summary>
internal sealed class ChangePoller(
    BackupRepository repository, BackupCluster cluster, IModelBackup model, ArchiveBuffer buffer, ArchiveOptions options)
{
    private readonly Complaint _unreadable = new(
        repository, $"Cannot read the changes of {model.Name}; trying on.", $"Reading the changes of {model.Name} again.");

    private readonly Complaint _full = new(
        repository, $"The buffer is full, so the changes of {model.Name} wait in the nodes' backlog.",
        $"The buffer has room for {model.Name} again.");

    private bool _hasRead;
    private bool _isInDoubt;

    /// <summary>It does not announce a gap and the backup after it.</summary>
    public bool IsQuiet { get; init; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await DrainAsync(stop);
            var pause = buffer.TrackOf(model.Name) is { IsOn: true } ? options.PollInterval / 2 : options.IdleInterval;
            await Task.Delay(pause, repository.Time, stop);
        }
    }

    /// <summary>Reads until nothing more waits, the buffer is full, or a read fails.</summary>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        try
        {
            if (_isInDoubt || buffer.TrackOf(model.Name) is not { IsOn: true })
            {
                buffer.Switch(model.Name, await model.IsOnAsync(cancellation));
            }

            while (buffer.TrackOf(model.Name) is { IsOn: true } track && HasRoom() && await ReadAsync(track, cancellation))
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }
        catch (BackupFailure failure) when (failure.IsTransient || (_hasRead && failure.Status is not (401 or 403)))
        {
            _isInDoubt = true;
            _unreadable.Fail(failure.Message);
        }
    }

    private bool HasRoom()
    {
        var bytes = buffer.Bytes;
        if (bytes >= options.BufferBytes)
        {
            _full.Fail("If they exceed archive_wal_size there, the archive has a gap.");
        }
        else if (bytes < options.BufferBytes / 2)
        {
            _full.Clear();
        }

        return bytes < options.BufferBytes;
    }

    private async Task<bool> ReadAsync(Track track, CancellationToken cancellation)
    {
        var batch = await model.ReadChangesAsync(track.Cursor, cancellation);
        if ((track.Cursor.Length == 0 ? new(track.ThroughMs, 0, "archiving began anew") : batch.Gap) is { } lost)
        {
            // A restore skips all that was read before the gap, of every shard. Only a later backup is sure to have that.
            await cluster.LookAsync(cancellation);
            batch = batch with { Gap = lost with { ToMs = Math.Max(lost.ToMs, cluster.Clock.LatestMs + 1) } };
        }

        buffer.Add(model.Name, batch);
        (_hasRead, _isInDoubt) = (true, false);
        _unreadable.Clear();
        if (!IsQuiet && batch.Gap is not null && buffer.TrackOf(model.Name)!.Gap is { FromMs: > 0 } gap)
        {
            repository.Say($"Changes were lost: {gap.Describe(model.Name)}. A new base backup follows.");
        }

        return batch.HasMore;
    }
}
