using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Settings;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Server;

/// <summary>Starts automatic snapshots: at save points, when the WAL outgrows the last one, and to free space.</summary>
internal sealed class SnapshotSchedule(KeyStorage storage, ServerSettings settings, Keyspace keys)
{
    /// <summary>Seconds between retries of a failed snapshot.</summary>
    private const int RetrySeconds = 5;

    /// <summary>Less than a segment of the WAL is not worth a snapshot.</summary>
    private const long WorthFreeing = 64 << 20;

    /// <summary>A WAL of large records is replayed fast, so it may be this many times its minimum size.</summary>
    private const int LargeRecordFactor = 8;

    /// <summary>A record takes no longer to replay than so many bytes of a large one.</summary>
    private const int RecordBytes = 4096;

    /// <summary>A rewrite was requested during a save, and runs after it.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>A save was requested during a rewrite, and runs after it.</summary>
    public bool IsSaveScheduled { get; set; }

    /// <summary>About ten times a second; <paramref name="now"/> in seconds since 1970.</summary>
    public void Tick(long now)
    {
        var snapshots = storage.Snapshots;
        if (snapshots.InProgress || (snapshots.LastError.Length > 0 && now - snapshots.LastTriedAt < RetrySeconds))
        {
            return;
        }

        var changes = (long)storage.Log.Changes;
        if (IsSaveScheduled)
        {
            IsSaveScheduled = !snapshots.TryStart(isRewrite: false, out _);
        }
        else if (IsScheduled || LogHasGrown() || (changes > 0 && storage.Log.IsWritten && FreesSpace(now)))
        {
            IsScheduled = !snapshots.TryStart(isRewrite: true, out _, mayWait: true);
        }
        else if (changes > 0 && settings.SavePoints.Any(point => changes >= point.Changes && now - snapshots.LastSavedAt >= point.Seconds))
        {
            snapshots.TryStart(isRewrite: false, out _, mayWait: true);
        }
    }

    /// <summary>Auto-aof-rewrite: the WAL has reached a minimum size and a percentage of the snapshot's.</summary>
    private bool LogHasGrown()
    {
        var size = storage.Log.Size;
        var ofRecords = Math.Clamp((long)storage.Log.Changes * RecordBytes, size / LargeRecordFactor, size);
        var counted = storage.Room.IsTight ? size : ofRecords;
        return storage.Log.IsWritten && settings.LogRewritePercentage > 0 && counted >= settings.LogRewriteMinBytes
            && size >= storage.Snapshots.LastBytes / 100 * settings.LogRewritePercentage;
    }

    /// <summary>Most keys of the last snapshot are gone, or the disk is full and the WAL can be trimmed.</summary>
    private bool FreesSpace(long now)
    {
        var (snapshots, level) = (storage.Snapshots, storage.Room.Level);
        var isMostlyDeleted = settings.LogRewritePercentage > 0 && snapshots.LastBytes > (2 * keys.Bytes) + WorthFreeing;
        var isNeeded = level >= DiskLevel.NoKeyWrites || (level > DiskLevel.Ample && storage.Log.Size >= WorthFreeing);
        var hasRested = now - snapshots.LastTriedAt >= Math.Max(RetrySeconds, 4 * snapshots.LastSeconds);
        return (isMostlyDeleted || isNeeded) && hasRested;
    }
}
