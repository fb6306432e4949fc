using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.Backup.Keys;

/// <summary>The function libraries that a standby has of a sharded source: as after a restore, those of all shards that
/// own slots.</summary>
internal sealed class MergedLibraries
{
    /// <summary>The code by the catalog's key; empty if it is not known.</summary>
    private Dictionary<byte[], byte[]> _shown = new(ByteComparer.Instance);

    /// <summary>The standby has the libraries of these owners.</summary>
    public void Assume(IEnumerable<FollowedShard> owners) => _shown = UnionOf(owners);

    /// <summary>The standby may have any library of these shards, in any version.</summary>
    public void Doubt(IEnumerable<FollowedShard> shards) =>
        _shown = UnionOf(shards).Keys.ToDictionary(key => key, _ => Array.Empty<byte>(), ByteComparer.Instance);

    /// <summary>Logs one record if the libraries of these owners are not the standby's.</summary>
    public void Show(IEnumerable<FollowedShard> owners, MergedLog log)
    {
        var (next, record) = (UnionOf(owners), new EffectWriter());
        foreach (var key in _shown.Keys.Where(key => !next.ContainsKey(key)))
        {
            record.Begin(Tables.Catalog, EffectKind.Remove, key);
        }

        foreach (var (key, code) in next.Where(library => !Has(library.Key, library.Value)))
        {
            record.Begin(Tables.Catalog, EffectKind.SetString, key);
            record.Number(Entry.NoExpiry);
            record.Bytes(code);
        }

        _shown = next;
        if (!record.IsEmpty)
        {
            log.Add(record.Written);
        }
    }

    /// <summary>Of two libraries with the same name, the first wins.</summary>
    private static Dictionary<byte[], byte[]> UnionOf(IEnumerable<FollowedShard> shards)
    {
        var union = new Dictionary<byte[], byte[]>(ByteComparer.Instance);
        var entries = shards.SelectMany(shard => shard.Unshown.Table(Tables.Catalog).Entries());
        foreach (var entry in entries.Where(entry => entry.Key.StartsWith(Tables.FunctionPrefix)))
        {
            union.TryAdd(entry.Key.ToArray(), entry.Text(new byte[IntegerText.MaxLength]).ToArray());
        }

        return union;
    }

    private bool Has(byte[] key, byte[] code) => _shown.TryGetValue(key, out var shown) && shown.SequenceEqual(code);
}
