using Trefoil.Assertions.Model;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>Writes backup records through the WAL, and replies once the replicas have them.</summary>
/// <remarks>A 421 refusal means that nothing was stored.</remarks>
internal sealed class KeyRestore(KeyValueServer server, KeyFiles files)
{
    /// <summary>Fits a key and a value, or a field and its value, of 512 MiB each.</summary>
    private const long MaxStagedBytes = 1600L << 20;

    /// <summary>Upper bound on the store's overhead per key or element.</summary>
    private const int BytesPerEffect = 256;

    /// <summary>A pending entry takes at least 4 bytes in a record, and about 60 in the store.</summary>
    private const int PendingGrowth = 16;

    private const int StandbyMarginBytes = 16 << 20;

    public async Task<ReadOnlyMemory<byte>> ImportAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var records = FramesOf(request).ConvertAll(Check);
        KeyCalls.Require(records.Count > 0);
        var term = new KeyTerm(server);
        var stored = 0;
        while (stored < records.Count && TryStore(records[stored], term))
        {
            stored++;
        }

        if (stored == 0)
        {
            throw BackupRefusal.NotOwner($"slot {records[0].Slot} is not this node's, or is being moved");
        }

        await term.AwaitHeldAsync(server.Store.LastLsn, cancellation);
        var answer = KeyCalls.Answer();
        answer.Varint((ulong)stored);
        return answer.WrittenMemory;
    }

    public ReadOnlyMemory<byte> Stage(ReadOnlyMemory<byte> request)
    {
        var reader = KeyCalls.Open(request.Span);
        var (id, offset) = (reader.Varint(), (long)reader.Varint());
        KeyCalls.Require(!reader.Failed && offset == (id == 0 ? 0 : files.LengthOf(id))
            && offset + reader.Remaining <= MaxStagedBytes);
        RequireDisk(reader.Remaining);
        id = id == 0 ? files.Create() : id;
        files.Write(id, offset, request[^reader.Remaining..]);
        var answer = KeyCalls.Answer();
        answer.Varint(id);
        return answer.WrittenMemory;
    }

    /// <summary>The frames of a request that has a staged file's id, or 0 and the frames themselves.</summary>
    public List<ReadOnlyMemory<byte>> FramesOf(ReadOnlyMemory<byte> request)
    {
        var reader = KeyCalls.Open(request.Span);
        var staged = reader.Varint();
        KeyCalls.Require(!reader.Failed && (staged == 0 || reader.Ended));
        List<ReadOnlyMemory<byte>> frames = [];
        for (var rest = staged == 0 ? request[^reader.Remaining..] : TakeStaged(staged); !rest.IsEmpty;)
        {
            var frame = new ByteReader(rest.Span);
            var length = frame.UInt32();
            KeyCalls.Require(!frame.Failed && length <= frame.Remaining);
            frames.Add(rest.Slice(sizeof(uint), (int)length));
            rest = rest[(sizeof(uint) + (int)length)..];
        }

        return frames;
    }

    /// <summary>Refuses before the memory limit is reached, since past it restored keys may be evicted.</summary>
    /// <remarks>A standby evicts nothing. It may exceed the limit a little, as its source does before it
    /// evicts.</remarks>
    public void RequireRoom(long bytes)
    {
        var limit = server.Member.MaxMemory;
        var margin = server.Member.View.Role.Follows ? (limit / 8) + StandbyMarginBytes : 0;
        if (bytes > 0 && limit > 0 && server.Memory.Used + bytes > limit + margin)
        {
            throw new BackupRefusal(
                InvalidCodes.BodyTooLarge,
                $"the keys do not fit in maxmemory ({limit} bytes): raise it or add shards, and restore again");
        }
    }

    public void RequireDisk(long bytes)
    {
        if (server.Disk.Refusal(grows: true, bytes) is not null)
        {
            throw BackupRefusal.DiskFull();
        }
    }

    /// <summary>Whether this node serves a locked table, and is not moving it.</summary>
    public bool MayWrite(SlotTable table, KeyTerm term)
    {
        var view = server.Member.View;
        RequireTable(table.Slot, view);
        var isOwn = table.Slot == Tables.Catalog
            || (view.Owns(table.Slot) && view.MarkOf(Tables.SlotOf(table.Slot)) is null);
        return term.Lasts && !table.IsBarred && isOwn;
    }

    /// <summary>Runs every check that does not need the store.</summary>
    private static Checked Check(ReadOnlyMemory<byte> record)
    {
        var reader = new CopyReader(record.Span);
        var collections = new Dictionary<byte[], EntryType>(ByteComparer.Instance);
        var types = collections.GetAlternateLookup<ReadOnlySpan<byte>>();
        var (effects, hasStrings) = (0, false);
        var pendingBytes = 0L;
        for (ReadOnlySpan<byte> key = default; reader.Next(); effects++)
        {
            if (reader.Kind == EffectKind.ClearSlot)
            {
                continue;
            }

            KeyCalls.Require(reader.Slot == Tables.Catalog ? IsCatalogEntry(reader)
                : reader.Slot > Tables.Catalog || (!key.IsEmpty && key == reader.Key) || HashSlot.Of(reader.Key) == reader.Slot);
            key = reader.Key;
            pendingBytes += reader.Kind == EffectKind.SetConsumer ? reader.Bytes.Length : 0;
            hasStrings |= reader.Type == EntryType.String;
            KeyCalls.Require(reader.Type is EntryType.String or EntryType.None
                || types.TryAdd(key, reader.Type) || types[key] == reader.Type);
        }

        KeyCalls.Require(!reader.Failed && effects > 0);
        for (var again = new CopyReader(record.Span); hasStrings && collections.Count > 0 && again.Next();)
        {
            KeyCalls.Require(again.Type != EntryType.String || !types.ContainsKey(again.Key));
        }

        var growth = effects == 1 && reader.Kind == EffectKind.ClearSlot ? 0
            : record.Length + ((long)effects * BytesPerEffect) + (pendingBytes * PendingGrowth);
        return new Checked(record, reader.Slot, collections, growth);
    }

    private static bool IsCatalogEntry(CopyReader entry) =>
        entry is { Kind: EffectKind.SetString, ExpireAtMs: Entry.NoExpiry }
        && (entry.Key.SequenceEqual(DatabaseLayout.Key)
            ? DatabaseLayout.TryRead(entry.Bytes, out _)
            : entry.Key.StartsWith(Tables.FunctionPrefix));

    /// <summary>Every member must support the table, and only a standalone cluster has databases above 0.</summary>
    private static void RequireTable(int table, ClusterView view)
    {
        if (table > Tables.Catalog && view is not { IsStandalone: true, IsClosing: false })
        {
            throw BackupRefusal.Malformed("a sharded cluster has only database 0: restore into a standalone one");
        }
    }

    private byte[] TakeStaged(ulong id)
    {
        try
        {
            var length = files.LengthOf(id);
            KeyCalls.Require(length <= MaxStagedBytes);
            RequireRoom(length);
            var frames = new byte[length];
            files.Read(id, 0, frames);
            return frames;
        }
        finally
        {
            files.Drop(id);
        }
    }

    private bool TryStore(Checked record, KeyTerm term)
    {
        RequireRoom(record.Growth);
        if (record.Growth > 0)
        {
            RequireDisk(record.Bytes.Length);
        }

        var table = server.Store.Table(record.Slot);
        lock (table)
        {
            var isCatalog = record.Slot == Tables.Catalog;
            if (!MayWrite(table, term))
            {
                return false;
            }

            // Clearing an empty catalog is not logged: a live export would flush the functions of its target.
            if (isCatalog && record.Growth == 0 && table.Count == 0)
            {
                return true;
            }


            RequireTypes(record, table);
            if (!table.Import(record.Bytes.Span))
            {
                throw BackupRefusal.Malformed(
                    $"a stream of slot {record.Slot} has newer entries: stop the clients that write, and restore again");
            }

            table.RemoveExpired(server.NowMs, int.MaxValue);
            if (isCatalog)
            {
                server.Store.ReadLayout();
            }

            return true;
        }
    }

    private static void RequireTypes(Checked record, SlotTable table)
    {
        foreach (var (key, type) in record.Collections)
        {
            if (table.Look(key, long.MinValue) is { Exists: true } entry && entry.Type != type)
            {
                throw BackupRefusal.Malformed(
                    $"a key of slot {record.Slot} has another type: stop the clients that write, and restore again");
            }
        }
    }

    private sealed record Checked(
        ReadOnlyMemory<byte> Bytes, int Slot, Dictionary<byte[], EntryType> Collections, long Growth);
}
