using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>PFADD, PFCOUNT and PFMERGE. A command that meets a corrupt string changes nothing.</summary>
internal static class HyperLogLogCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("pfadd", Add),
        new("pfcount", Count),
        new("pfmerge", Merge),
        new("pfdebug", SketchDiagnostics.Debug),
        new("pfselftest", SketchDiagnostics.SelfTest),
    ];

    private static void Add(CommandContext context)
    {
        var entry = context.Find();
        if (!StoredSketch.TryOpen(context, entry, out var sketch))
        {
            return;
        }

        var isValid = true;
        for (var i = 2; isValid && i < context.Count; i++)
        {
            var (index, value) = Registers.Of(context[i]);
            isValid = sketch.TryRaise(index, value);
        }

        if (!isValid)
        {
            StoredSketch.ReplyCorrupt(context);
        }
        else if (sketch.IsChanged || !entry.Exists)
        {
            SaveRegisters(context, entry, ref sketch);
            context.Reply.Integer(1);
        }
        else
        {
            context.Reply.Integer(0);
        }

        sketch.Dispose();
    }

    private static void Count(CommandContext context)
    {
        if (context.Count == 2)
        {
            CountOne(context);
            return;
        }

        Span<byte> registers = stackalloc byte[Registers.Count];
        if (TryUnite(context, registers, out _))
        {
            context.Reply.Integer(Registers.Estimate(registers));
        }
    }

    private static void CountOne(CommandContext context)
    {
        var entry = context.Read();
        if (!StoredSketch.TryOpen(context, entry, out var sketch))
        {
            return;
        }

        if (sketch.CachedCount is { } count)
        {
            context.Reply.Integer(count);
            return;
        }

        if (!sketch.TryEstimate(out count))
        {
            StoredSketch.ReplyCorrupt(context);
            return;
        }

        if (MayCache(context))
        {
            sketch.Cache(count);
            StoredSketch.Save(context, 1, entry, sketch);
            sketch.Dispose();
        }

        context.Reply.Integer(count);
    }

    /// <summary>The cached count is part of the value and is logged, so it is skipped if writes are refused.</summary>
    private static bool MayCache(CommandContext context) =>
        context.Member is { Store.IsPassive: false, Gate.MayRun: true, Cluster.AcceptsWrites: true } member
        && new ReplicationChecks(member).WriteRefusal(member.View) is null;

    private static void Merge(CommandContext context)
    {
        Span<byte> registers = stackalloc byte[Registers.Count];
        if (!TryUnite(context, registers, out var isAnyDense))
        {
            return;
        }

        // The destination was one of the sources, so it is valid.
        var entry = context.Find();
        StoredSketch.TryOpen(context, entry, out var sketch);
        _ = isAnyDense && sketch.TryMakeDense();
        for (var index = 0; index < registers.Length; index++)
        {
            _ = registers[index] > 0 && sketch.TryRaise(index, registers[index]);
        }

        SaveRegisters(context, entry, ref sketch);
        sketch.Dispose();
        context.Reply.Ok();
    }

    /// <summary>The highest value of each register in all keys of the command. False after an error reply.</summary>
    private static bool TryUnite(CommandContext context, Span<byte> registers, out bool isAnyDense)
    {
        registers.Clear();
        isAnyDense = false;
        HashSet<nint> merged = [];
        for (var i = 1; i < context.Count; i++)
        {
            var entry = context.Read(i);
            if (!merged.Add(entry.Entry.Identity))
            {
                continue;
            }

            if (!StoredSketch.TryOpen(context, entry, out var sketch))
            {
                return false;
            }

            if (!sketch.TryMergeInto(registers))
            {
                StoredSketch.ReplyCorrupt(context);
                return false;
            }

            isAnyDense |= sketch.IsDense;
        }

        return true;
    }

    private static void SaveRegisters(CommandContext context, KeyEntry entry, ref Sketch sketch)
    {
        sketch.MarkStale();
        StoredSketch.Save(context, 1, entry, sketch);
        context.Notify(KeyEvents.String, "pfadd"u8, context[1]);
    }
}
