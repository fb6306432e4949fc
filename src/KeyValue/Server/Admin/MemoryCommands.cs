using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>MEMORY: the memory use of keys and of the server.</summary>
internal static class MemoryCommands
{
    private const string Database = "db.0";

    /// <summary>Bytes in use below which MEMORY DOCTOR gives no advice.</summary>
    private const long TooLittle = 5 << 20;

    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("memory|doctor", context => context.Reply.Verbatim("txt", Doctor(context.Server))),
        new("memory|malloc-stats", context => context.Reply.Verbatim("txt", AllocatorReport())),
        new("memory|purge", context => context.Defer(PurgeAsync(context.Server))),
        new("memory|stats", Stats),
        new("memory|usage", Usage),
        new("memory|help", HelpText.Subcommands),
    ];

    /// <summary>A key's size is tracked, so nothing is sampled. The option is only validated.</summary>
    private static void Usage(CommandContext context)
    {
        for (var i = 3; i < context.Count; i += 2)
        {
            if (!context.Is(i, "SAMPLES"u8) || i + 1 == context.Count)
            {
                context.SyntaxError();
                return;
            }

            if (!context.TryInteger(i + 1, out var samples))
            {
                return;
            }

            if (samples < 0)
            {
                context.SyntaxError();
                return;
            }
        }

        var bytes = context.Store.Table(context.Slot).BytesOf(context[2], context.NowMs);
        if (bytes == 0)
        {
            context.Reply.Null();
        }
        else
        {
            context.Reply.Integer(bytes);
        }
    }

    private static void Stats(CommandContext context)
    {
        var (server, reply) = (context.Server, context.Reply);
        var (used, dataset, keys) = (server.Memory.Total, server.Store.Bytes, server.Store.TotalCount);
        var (peak, resident) = (Math.Max(used, server.Memory.Peak), Environment.WorkingSet);
        var (live, active, held) = (SlabHeap.AllocatedBytes, SlabHeap.ActiveBytes, SlabHeap.ResidentBytes);
        (string Name, double Value, bool IsWhole)[] fields =
        [
            ("peak.allocated", peak, true), ("total.allocated", used, true), ("startup.allocated", server.Store.OverheadBytes, true),
            ("replication.backlog", server.Backlog?.Bytes ?? 0, true), ("replicas.repl.buffer", 0, true),
            ("clients.slaves", 0, true), ("clients.normal", server.Memory.BufferBytes, true),
            ("cluster.links", 0, true), ("cluster.slot_import", 0, true), ("cluster.slot_export", 0, true),
            ("aof.buffer", server.Store.Log?.WaitingBytes ?? 0, true),
            ("lua.caches", server.Scripts.Cache.SourceBytes, true),
            ("functions.caches", server.Functions.Totals().SourceBytes, true),
            (Database, 0, true), ("overhead.db.hashtable.lut", server.Store.OverheadBytes, true),
            ("overhead.db.hashtable.rehashing", 0, true), ("overhead.total", used - dataset, true),
            ("db.dict.rehashing.count", 0, true), ("keys.count", keys, true),
            ("keys.bytes-per-key", keys == 0 ? 0 : dataset / keys, true), ("dataset.bytes", dataset, true),
            ("dataset.percentage", Percent(dataset, used), false), ("peak.percentage", Percent(used, peak), false),
            ("allocator.allocated", live, true), ("allocator.active", active, true),
            ("allocator.resident", held, true), ("allocator.muzzy", 0, true),
            ("allocator-fragmentation.ratio", Ratio(active, live), false),
            ("allocator-fragmentation.bytes", active - live, true),
            ("allocator-rss.ratio", Ratio(held, active), false),
            ("allocator-rss.bytes", held - active, true),
            ("rss-overhead.ratio", Ratio(resident, held), false),
            ("rss-overhead.bytes", resident - held, true),
            ("fragmentation", Ratio(resident, used), false), ("fragmentation.bytes", resident - used, true),
        ];
        reply.Map(fields.Length);
        foreach (var (name, value, isWhole) in fields)
        {
            reply.Bulk(name);
            if (name == Database)
            {
                DatabaseStats(server, reply);
            }
            else if (isWhole)
            {
                reply.Integer((long)value);
            }
            else
            {
                reply.Double(value);
            }
        }
    }

    /// <summary>Overhead in the slot tables: one index position per key, one queue entry per expiry.</summary>
    private static void DatabaseStats(KeyValueServer server, RespWriter reply)
    {
        reply.Map(2);
        reply.Bulk("overhead.hashtable.main"u8);
        reply.Integer(server.Store.TotalCount * HashIndex.PositionSize);
        reply.Bulk("overhead.hashtable.expires"u8);
        reply.Integer(server.Store.ExpiringCount * ExpiryQueue.PlaceSize);
    }

    private static string Doctor(KeyValueServer server)
    {
        var (used, resident) = (server.Memory.Total, Environment.WorkingSet);
        if (used < TooLittle)
        {
            return "Keys and buffers take less than 5 MB: there is nothing to say about memory yet.\n";
        }

        var advice = new List<string>();
        if (Ratio(SlabHeap.ResidentBytes, used) > 1.5)
        {
            advice.Add("A third of the key memory is holes. Turn activedefrag on, or run MEMORY PURGE.");
        }

        if (Ratio(resident, used) > 2 && resident - used > 256 << 20)
        {
            advice.Add("The process takes more than twice what keys and buffers do. Other data models and garbage "
                + "are not counted in maxmemory. MEMORY PURGE releases the garbage.");
        }

        if (server.Memory.BufferBytes > used / 4)
        {
            advice.Add("Buffers of clients take more than a quarter: CLIENT LIST shows whose (qbuf, omem).");
        }

        if (server.Memory.ExceededForMs > 1000)
        {
            advice.Add("maxmemory has been exceeded for more than a second: nothing can be evicted, or not fast enough.");
        }

        return advice.Count == 0 ? "Memory is as it should be.\n" : string.Concat(advice.Select(line => $"- {line}\n"));
    }

    private static string AllocatorReport()
    {
        var memory = GC.GetGCMemoryInfo();
        var text = new StringBuilder();
        void Add(string name, object value) => text.Append(CultureInfo.InvariantCulture, $"{name}: {value}\n");
        Add("slab_allocated_bytes", SlabHeap.AllocatedBytes);
        Add("slab_active_bytes", SlabHeap.ActiveBytes);
        Add("slab_resident_bytes", SlabHeap.ResidentBytes);
        Add("slab_reclaimable_bytes", SlabHeap.ReclaimableBytes);
        Add("allocator", ".NET " + Environment.Version);
        Add("heap_bytes", memory.HeapSizeBytes);
        Add("committed_bytes", memory.TotalCommittedBytes);
        Add("fragmented_bytes", memory.FragmentedBytes);
        Add("limit_bytes", memory.TotalAvailableMemoryBytes);
        Add("allocated_bytes_ever", GC.GetTotalAllocatedBytes());
        Add("pause_seconds_ever", GC.GetTotalPauseDuration().TotalSeconds);
        for (var generation = 0; generation < memory.GenerationInfo.Length; generation++)
        {
            var size = memory.GenerationInfo[generation];
            Add($"generation_{generation}", string.Create(
                CultureInfo.InvariantCulture, $"bytes={size.SizeAfterBytes},fragmented={size.FragmentationAfterBytes}"));
        }

        for (var generation = 0; generation <= GC.MaxGeneration; generation++)
        {
            Add($"collections_{generation}", GC.CollectionCount(generation));
        }

        return text.ToString();
    }

    /// <summary>Defragments the keys, then compacts the managed heap, which stops every thread.</summary>
    private static async ValueTask<Action<RespWriter>> PurgeAsync(KeyValueServer server)
    {
        await Task.Run(server.Memory.Upkeep.Purge);
        await Task.Run(() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true));
        return reply => reply.Ok();
    }

    private static double Percent(long part, long whole) => 100.0 * part / Math.Max(1, whole);

    private static double Ratio(long one, long other) => one / (double)Math.Max(1, other);
}
