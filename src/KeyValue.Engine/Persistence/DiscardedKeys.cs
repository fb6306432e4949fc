using System.Globalization;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Sets aside the keys that a replica's diverged records have changed, before it discards those records.</summary>
/// <remarks>Each file has the RESP commands that would give the keys their values again. Its name is
/// <c>lost</c> or <c>unconfirmed</c>, the primary's epoch, and <c>partial</c> if something is left out.</remarks>
internal sealed class DiscardedKeys(IDisk disk, Keyspace keys)
{
    public const string Directory = "discarded";

    private const string Temporary = Directory + "/writing.tmp";
    private const string LostPrefix = "lost-";
    private const int MostFilesOfAKind = 4;
    private const int MaxFileBytes = 16 << 20;
    private const int WriteBytes = 64 << 10;

    /// <summary>Bounds the time and the memory that the names of the keys take.</summary>
    private const ulong MostRecords = 200_000;

    private volatile List<string> _lost = PathsWith(disk, LostPrefix);

    /// <summary>The files with acknowledged writes, as of the last <see cref="Refresh"/>. Any thread.</summary>
    public IReadOnlyList<string> Lost => _lost;

    public void Refresh() => _lost = PathsWith(disk, LostPrefix);

    /// <summary>The records up to <paramref name="lastLsn"/> must have been written.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void SetAside(DivergedTail tail, ulong lastLsn)
    {
        var touched = new KeySelection();
        var readTo = Math.Min(lastLsn, tail.AfterLsn + MostRecords);
        var isWhole = new WalFiles(disk, KeyStorageOptions.LogDirectory)
            .TryReadAll(tail.AfterLsn + 1, readTo, (_, record) => touched.AddChangesOf(record)) && readTo == lastLsn;
        var tables = Enumerable.Range(0, Tables.Count).Where(touched.Touches).ToList();
        if (tables.Count == 0 && !tail.WasAcknowledged)
        {
            return;
        }

        // Flushes and function libraries are not written.
        isWhole &= TryWrite(touched, tables.Where(table => table != Tables.Catalog)) && !tables.Exists(touched.IsWhole);
        var prefix = tail.WasAcknowledged ? LostPrefix : "unconfirmed-";
        var suffix = isWhole ? "" : "-partial";
        var name = string.Create(CultureInfo.InvariantCulture, $"{prefix}{tail.Epoch:D10}{suffix}.resp");
        PathsWith(disk, prefix).SkipLast(MostFilesOfAKind - 1).ToList().ForEach(disk.Delete);
        disk.Rename(Temporary, $"{Directory}/{name}");
        disk.SyncDirectory(Directory);
        Refresh();
    }

    private static List<string> PathsWith(IDisk disk, string prefix) =>
    [
        .. disk.List(Directory).Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(name => $"{Directory}/{name}"),
    ];

    /// <summary>False if the value is larger than the room that is left.</summary>
    private static bool TryAdd(RespWriter commands, SlotTable table, byte[] key, long room)
    {
        lock (table)
        {
            var entry = table.Look(key, nowMs: long.MinValue);
            if ((entry.Exists ? KeyedValue.BytesOf(entry.Entry) : key.Length) > room)
            {
                return false;
            }

            commands.Array(entry.Exists ? 6 : 2);
            commands.Bulk(entry.Exists ? "RESTORE"u8 : "DEL"u8);
            commands.Bulk(key);
            if (entry.Exists)
            {
                using var payload = new RdbWriter();
                ValueCodec.WritePayload(payload, entry);
                commands.BulkInteger(entry.ExpireAtMs == Entry.NoExpiry ? 0 : entry.ExpireAtMs);
                commands.Bulk(payload.Written);
                commands.Bulk("REPLACE"u8);
                commands.Bulk("ABSTTL"u8);
            }

            return true;
        }
    }

    /// <summary>False if some keys did not fit.</summary>
    private bool TryWrite(KeySelection touched, IEnumerable<int> tables)
    {
        disk.CreateDirectory(Directory);
        using var file = disk.Open(Temporary, create: true);
        using var commands = new RespWriter();
        file.Truncate(0);
        var (written, selected, isWhole) = (0L, 0, true);
        foreach (var (table, key) in tables.SelectMany(touched.KeysOf, (table, key) => (table, key)))
        {
            var database = keys.Layout.Logical(Tables.DatabaseOf(table));
            if (database != selected)
            {
                commands.Array(2);
                commands.Bulk("SELECT"u8);
                commands.BulkInteger(selected = database);
            }

            isWhole &= TryAdd(commands, keys.Table(table), key, MaxFileBytes - written - commands.Length);
            if (commands.Length >= WriteBytes)
            {
                file.Write(written, commands.Written);
                written += commands.Length;
                commands.Drain(commands.Length);
            }
        }

        file.Write(written, commands.Written);
        file.Sync();
        return isWhole;
    }
}
