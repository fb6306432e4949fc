using System.Buffers.Binary;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>PFDEBUG and PFSELFTEST.</summary>
internal static class SketchDiagnostics
{
    /// <summary>Few enough that the self-test, during which other commands wait, takes milliseconds.</summary>
    private const int TestElements = 1_000_000;

    public static void Debug(CommandContext context)
    {
        var entry = context.Find(2);
        if (!entry.Exists)
        {
            context.Reply.Error("ERR The specified key does not exist"u8);
        }
        else if (StoredSketch.TryOpen(context, entry, out var sketch))
        {
            Debug(context, entry, ref sketch);
            sketch.Dispose();
        }
    }

    public static void SelfTest(CommandContext context)
    {
        if ((CheckPacking() ?? CheckEstimates(context.Member.Settings.HllSparseMaxBytes)) is { } failure)
        {
            context.Reply.Error($"ERR TESTFAILED {failure}");
        }
        else
        {
            context.Reply.Ok();
        }
    }

    private static void Debug(CommandContext context, KeyEntry entry, ref Sketch sketch)
    {
        if (context.Is(1, "ENCODING"u8))
        {
            context.Reply.Simple(sketch.IsDense ? "dense"u8 : "sparse"u8);
        }
        else if (context.Is(1, "DECODE"u8))
        {
            Decode(context, sketch);
        }
        else if (!context.Is(1, "TODENSE"u8) && !context.Is(1, "GETREG"u8))
        {
            context.Reply.Error([.. "ERR Unknown PFDEBUG subcommand '"u8, .. context[1], (byte)'\'']);
        }
        else if (!sketch.TryMakeDense())
        {
            StoredSketch.ReplyCorrupt(context);
        }
        else
        {
            StoredSketch.Save(context, 2, entry, sketch);
            if (context.Is(1, "TODENSE"u8))
            {
                context.Reply.Integer(sketch.IsChanged ? 1 : 0);
                return;
            }

            context.Reply.Array(Registers.Count);
            for (var index = 0; index < Registers.Count; index++)
            {
                context.Reply.Integer(DenseForm.Get(sketch.Body, index));
            }
        }
    }

    private static void Decode(CommandContext context, in Sketch sketch)
    {
        if (sketch.IsDense)
        {
            context.Reply.Error("ERR HLL encoding is not sparse"u8);
            return;
        }

        // No valid value has more than two bytes per register, and the text is several times as long.
        if (sketch.Body.Length > 2 * Registers.Count)
        {
            StoredSketch.ReplyCorrupt(context);
            return;
        }

        var text = new StringBuilder();
        for (var at = 0; SparseRun.TryRead(sketch.Body, at, out var run); at += run.Bytes)
        {
            text.Append(at == 0 ? "" : " ").Append(run.Value > 0 ? "v:" : run.Bytes == 1 ? "z:" : "Z:");
            (run.Value > 0 ? text.Append(run.Value).Append(',') : text).Append(run.Length);
        }

        context.Reply.Bulk(text.ToString());
    }

    /// <summary>Writing a register leaves its neighbours alone.</summary>
    private static string? CheckPacking()
    {
        var (random, body, expected) = (new Prng(1), new byte[DenseForm.Bytes], new int[Registers.Count]);
        for (var i = 0; i < 16 * Registers.Count; i++)
        {
            var index = random.Below(Registers.Count);
            DenseForm.Set(body, index, expected[index] = random.Below(Registers.MaxValue + 1));
        }

        return Enumerable.Range(0, Registers.Count).Where(index => DenseForm.Get(body, index) != expected[index])
            .Select(index => $"Register {index} should be {expected[index]} but is {DenseForm.Get(body, index)}")
            .FirstOrDefault();
    }

    /// <summary>At each power of ten both encodings agree, and are within six standard errors of the truth.</summary>
    private static string? CheckEstimates(long maxSparseBytes)
    {
        Span<byte> element = stackalloc byte[sizeof(long)];
        Sketch sparse = new(Sketch.Empty, maxSparseBytes), dense = new(Sketch.Empty, 0);
        string? failure = null;
        for (var (added, checkpoint) = (1, 1); added <= TestElements && failure is null; added++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(element, added);
            var (index, value) = Registers.Of(element);
            failure = sparse.TryRaise(index, value) && dense.TryRaise(index, value) ? null : "a sketch became corrupt";
            if (added == checkpoint)
            {
                checkpoint *= 10;
                var tolerance = Math.Ceiling(6 * 1.04 / Math.Sqrt(Registers.Count) * added);
                failure ??= !sparse.TryEstimate(out var one) || !dense.TryEstimate(out var other) || one != other
                    ? $"The encodings disagree on {added} elements"
                    : Math.Abs(one - added) > tolerance ? $"{added} elements are counted as {one}" : null;
            }
        }

        sparse.Dispose();
        dense.Dispose();
        return failure;
    }
}
