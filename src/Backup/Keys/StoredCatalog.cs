using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.Backup.Keys;

/// <summary>The function libraries of all shards, and the layout of the databases, at the restore point.</summary>
internal sealed class StoredCatalog
{
    private readonly List<(byte[] Key, byte[] Value)> _entries = [];
    private DatabaseLayout _layout;

    public DatabaseLayout Layout => _layout;

    public static async Task<StoredCatalog> ReadAsync(
        IRestoreSource source, RestorePlan plan, CancellationToken cancellation)
    {
        var catalog = new StoredCatalog();
        await new PartRestore(source, plan, catalog.Add).RunAsync(plan.Catalog, cancellation);
        return catalog;
    }

    /// <summary>The number by which clients select the database of a table.</summary>
    public int DatabaseOf(int table) => _layout.Logical(Tables.DatabaseOf(table));

    /// <summary>Replaces a shard's catalog. A sharded cluster has no layout.</summary>
    public async Task SendAsync(SlotSender sender, bool withLayout)
    {
        await sender.AddAsync(Tables.Catalog, default);
        foreach (var (key, value) in _entries.Where(entry => withLayout || !DatabaseLayout.Key.SequenceEqual(entry.Key)))
        {
            var record = new EffectWriter();
            record.Begin(Tables.Catalog, EffectKind.SetString, key);
            record.Number(Entry.NoExpiry);
            record.Bytes(value);
            await sender.AddAsync(Tables.Catalog, record.Written.ToArray());
        }
    }

    private ValueTask Add(int table, ReadOnlyMemory<byte> record)
    {
        var reader = new CopyReader(record.Span);
        while (reader.Next())
        {
            KeyMessages.RequireStored(reader.Kind == EffectKind.SetString
                && (!reader.Key.SequenceEqual(DatabaseLayout.Key) || DatabaseLayout.TryRead(reader.Bytes, out _layout)));
            if (!reader.Key.SequenceEqual(SourcePosition.Key))
            {
                _entries.Add((reader.Key.ToArray(), reader.Bytes.ToArray()));
            }
        }

        KeyMessages.RequireStored(!reader.Failed);
        return default;
    }
}
