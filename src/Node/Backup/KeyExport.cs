using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Copies slots for a backup, each as a point-in-time snapshot.</summary>
internal sealed class KeyExport(KeyValueServer server, KeyFiles files, HeldCopies held)
{
    private const int AnswerBytes = 2 << 20;

    /// <summary>A larger slot goes to a file unsorted, because sorting needs a second copy in memory.</summary>
    private const long LargeSlotBytes = 8 << 20;

    public ReadOnlyMemory<byte> Count(ReadOnlySpan<byte> request)
    {
        var reader = KeyCalls.Open(request);
        var shard = reader.Node();
        KeyCalls.Require(reader.Ended);
        _ = new KeyTerm(server, shard);
        var (view, answer) = (server.Member.View, KeyCalls.Answer());
        answer.Varint((ulong)Enumerable.Range(0, Tables.Count)
            .Where(slot => slot != Tables.Catalog && RoleIn(view, slot) != SlotRole.None)
            .Sum(slot => (long)server.Store.CountIn(slot)));
        var catalog = server.Store.Table(Tables.Catalog);
        lock (catalog)
        {
            answer.Varint((ulong)catalog.Entries().Count(entry => entry.Key.StartsWith(Tables.FunctionPrefix)));
        }

        return answer.WrittenMemory;
    }

    public async Task<ReadOnlyMemory<byte>> CopyAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var (shard, version, slots, mustOwn) = Parse(request.Span);
        var term = new KeyTerm(server, shard, version);
        var view = server.Member.View;
        server.Store.Moves.Exporting(server.NowMs);
        using var copy = new Copy(slots.Start, RoleIn(view, slots.Start), mustOwn, server.Store.LastLsn);
        try
        {
            for (var slot = slots.Start; slot <= slots.End && TryAdd(copy, slot, view);)
            {
                slot++;
            }

            if (copy.Positions.Count == 0)
            {
                throw BackupRefusal.NotOwner($"slot {slots.Start} is not this node's, or is changing its owner");
            }

            var epoch = term.EpochAt(copy.Position).Epoch;
            await term.AwaitHeldAsync(copy.Position, cancellation);
            var answer = KeyCalls.Answer(copy.Frames.Length + 4096);
            new SlotSection(shard, epoch, view.Topology.Version, copy.Role, slots.Start, copy.Positions).Write(answer);
            answer.Varint((ulong)copy.Importers.Length);
            Array.ForEach(copy.Importers, answer.Node);
            answer.Varint(copy.File);
            answer.Raw(copy.Frames.Written);
            return answer.WrittenMemory;
        }
        catch
        {
            files.Drop(copy.File);
            throw;
        }
    }

    public Task<ReadOnlyMemory<byte>> ReadHeldAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        server.Store.Moves.Exporting(server.NowMs);
        return held.ReadAsync(request, cancellation);
    }

    private static (NodeId Shard, ulong Version, SlotRange Slots, bool MustOwn) Parse(ReadOnlySpan<byte> request)
    {
        var reader = KeyCalls.Open(request);
        var (shard, version, first, last) = (reader.Node(), reader.Varint(), reader.Varint(), reader.Varint());
        var mustOwn = reader.Bool();
        KeyCalls.Require(reader.Ended && first <= last && last < Tables.Count);
        return (shard, version, new SlotRange((int)first, (int)last), mustOwn);
    }

    /// <summary>Each shard has its own catalog. The additional databases follow the slots' owner.</summary>
    private static SlotRole RoleIn(ClusterView view, int slot) => slot switch
    {
        Tables.Catalog => SlotRole.Owner,
        > Tables.Catalog => view.Owns(slot) ? SlotRole.Owner : SlotRole.None,
        _ => view.Owns(slot) ? SlotRole.Owner : view.Serves(slot) ? SlotRole.Importer : SlotRole.None,
    };

    private static NodeId[] ImportersOf(ClusterView view, int slot) =>
        !view.HasMarks || slot >= HashSlot.Count || !view.Owns(slot) ? [] :
        [.. view.Topology.Nodes.Where(node => view.Topology.Marks.Find(slot, node.Id)?.Kind == SlotMarkKind.Importing)
            .Select(KeyCallNames.ShardOf)];

    /// <summary>False if the reply ends before this slot.</summary>
    private bool TryAdd(Copy copy, int slot, ClusterView first)
    {
        var table = server.Store.ExistingTable(slot);
        SlotReader reader;
        bool isLarge;
        lock (table ?? (object)copy.Positions)
        {
            var view = server.Member.View;
            (var importers, isLarge) = (ImportersOf(view, slot), table?.Bytes > LargeSlotBytes);

            // A frozen slot may already have a new owner that has acknowledged writes.
            if (RoleIn(view, slot) != copy.Role || RoleIn(first, slot) != copy.Role || !copy.HasRoom
                || (copy.MustOwn && (copy.Role != SlotRole.Owner || table?.IsBarred == true))
                || (slot != copy.First && (isLarge || importers.Length > 0)))
            {
                return false;
            }

            copy.Importers = importers;
            copy.Position = Math.Max(copy.Position, table?.LastLsn ?? 0);
            copy.Positions.Add(copy.Position);
            if (table is null || (copy.Role == SlotRole.None && !server.Store.IsHidden(slot)))
            {
                return true;
            }

            if (table.Bytes <= table.SliceLimits.Work / 2)
            {
                copy.Sorted.Write(table, copy.Frames);
                return true;
            }

            reader = new SlotReader(table);
        }

        if (isLarge)
        {
            copy.File = held.Start(reader, slot);
            return true;
        }

        using (reader)
        {
            WriteSorted(copy, reader, slot);
        }

        return true;
    }

    /// <summary>Sorts a private copy of the slot, so that no client waits for that.</summary>
    private static void WriteSorted(Copy copy, SlotReader reader, int slot)
    {
        var table = copy.Scratch.Value.Table(slot);
        var frames = copy.Slice;
        var sink = new RecordSink(copy.Sorted, slot, frames);
        for (var more = true; more; frames.Clear())
        {
            more = sink.Write(reader);
            for (var records = new ByteReader(frames.Written); records.Remaining > 0;)
            {
                for (var effect = new EffectReader(records.Raw((int)records.UInt32())); effect.Next();)
                {
                    table.Apply(ref effect);
                }
            }
        }

        copy.Sorted.Write(table, copy.Frames);
        table.Clear();
    }

    /// <summary>A reply under construction.</summary>
    private sealed class Copy(int first, SlotRole role, bool mustOwn, ulong position) : IDisposable
    {
        public int First => first;

        public SlotRole Role => role;

        public bool MustOwn => mustOwn;

        public ulong Position { get; set; } = position;

        public List<ulong> Positions { get; } = [];

        public NodeId[] Importers { get; set; } = [];

        public SlotCopy Sorted { get; } = new() { IsPlain = true, IsSorted = true };

        public Lazy<Keyspace> Scratch { get; } = new(() => new Keyspace());

        public ByteWriter Slice { get; } = new();

        public ByteWriter Frames { get; } = new();

        public ulong File { get; set; }

        public bool HasRoom => Frames.Length < AnswerBytes && File == 0 && Importers.Length == 0;

        public void Dispose() => Sorted.Dispose();
    }
}
