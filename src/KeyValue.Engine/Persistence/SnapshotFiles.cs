using Trefoil.Storage.Files;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>The files beside the snapshot, and which of them count.</summary>
/// <remarks>
/// <code>
/// dump.rdb         the snapshot
/// dump.rdb.tmp     one that is being written: forgotten at the next start
/// receiving.rdb    one that a primary is sending: forgotten
/// incoming.rdb     one that was received, synced and checked: it counts instead of dump.rdb, and the log does not
/// sending-N.rdb    one on its way to a replica, below feature level 4: forgotten
/// import.rdb       one that an operator put here, waiting to be written to the shard (KeyImport)
/// wal/kv/off       empty: the last run had no log, so a snapshot that is ahead of the log is this node's own
/// wal/kv/unsynced  see AckMarkFile
/// </code>
/// </remarks>
internal static class SnapshotFiles
{
    public const string Current = KeyStorageOptions.SnapshotDirectory + "/dump.rdb";
    public const string Temporary = Current + ".tmp";
    public const string Receiving = KeyStorageOptions.SnapshotDirectory + "/receiving.rdb";
    public const string Incoming = KeyStorageOptions.SnapshotDirectory + "/incoming.rdb";
    public const string Import = KeyStorageOptions.SnapshotDirectory + "/import.rdb";
    public const string Imported = KeyStorageOptions.SnapshotDirectory + "/imported.rdb";
    public const string NotImported = KeyStorageOptions.SnapshotDirectory + "/not-imported.rdb";
    public const string Unlogged = KeyStorageOptions.LogDirectory + "/off";

    /// <summary>Below feature level 4, earlier releases wrote snapshots for replicas to such files.</summary>
    private const string SendingPrefix = "sending-";

    /// <summary>Whether a snapshot matches its checksum.</summary>
    public static bool IsIntact(IDiskFile file) => new RdbFile(file.Length, file.Read).IsIntact();

    /// <summary>Deletes unfinished files left by a crash.</summary>
    public static void Forget(IDisk disk)
    {
        foreach (var name in disk.List(KeyStorageOptions.SnapshotDirectory))
        {
            var path = $"{KeyStorageOptions.SnapshotDirectory}/{name}";
            if (path is Temporary or Receiving || name.StartsWith(SendingPrefix, StringComparison.Ordinal))
            {
                disk.Delete(path);
            }
        }
    }

    /// <summary>Durably records whether this run has no log.</summary>
    public static void MarkUnlogged(IDisk disk, bool isUnlogged)
    {
        if (disk.Exists(Unlogged) == isUnlogged)
        {
            return;
        }

        if (isUnlogged)
        {
            disk.Open(Unlogged, create: true).Dispose();
        }
        else
        {
            disk.Delete(Unlogged);
        }

        disk.SyncDirectory(KeyStorageOptions.LogDirectory);
    }

    /// <summary>Durably renames a snapshot. The name determines its role.</summary>
    public static void Publish(IDisk disk, string from, string to)
    {
        disk.Rename(from, to);
        disk.SyncDirectory(KeyStorageOptions.SnapshotDirectory);
    }
}
