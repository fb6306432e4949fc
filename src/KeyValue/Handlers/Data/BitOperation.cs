using System.Runtime.InteropServices;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>BITOP: AND, OR, XOR and NOT of strings. Shorter ones are padded with zero bytes.</summary>
internal static class BitOperation
{
    private const int FirstSource = 3;

    private enum Operator
    {
        None,
        And,
        Or,
        Xor,
        Not,
    }

    public static void BitOp(CommandContext context)
    {
        var operation = context.Is(1, "AND"u8) ? Operator.And : context.Is(1, "OR"u8) ? Operator.Or
            : context.Is(1, "XOR"u8) ? Operator.Xor : context.Is(1, "NOT"u8) ? Operator.Not : Operator.None;
        if (operation == Operator.None)
        {
            context.SyntaxError();
            return;
        }

        if (operation == Operator.Not && context.Count != FirstSource + 1)
        {
            context.Reply.Error("ERR BITOP NOT must be called with a single source key."u8);
            return;
        }

        var table = context.Table();
        var (length, sources) = (0, new KeyEntry[context.Count - FirstSource]);
        for (var i = FirstSource; i < context.Count; i++)
        {
            var entry = sources[i - FirstSource] = context.Table(i).Read(context[i], context.NowMs);
            if (!context.IsStringOrNone(entry))
            {
                return;
            }

            length = Math.Max(length, entry.Exists ? entry.Length : 0);
        }

        if (length == 0)
        {
            context.Delete(2);
        }
        else
        {
            var result = new byte[length];
            Combine(WithoutRepetitions(sources, operation), operation, result);
            table.Look(context[2], context.NowMs); // Removes an expired destination, with its event.
            table.SetRaw(context[2], result, Entry.NoExpiry);
            context.Notify(KeyEvents.String, "set"u8, context[2]);
        }

        context.Reply.Integer(length);
    }

    /// <summary>In XOR two of the same key cancel each other.</summary>
    private static KeyEntry[] WithoutRepetitions(KeyEntry[] sources, Operator operation) => RepeatedKeys.Merged(
        sources, source => source.Entry, same => operation == Operator.Xor && same.Length % 2 == 0 ? [] : [same[0]]);

    private static void Combine(KeyEntry[] sources, Operator operation, Span<byte> result)
    {
        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        if (operation == Operator.And)
        {
            // The rest stays zero.
            result = result[..sources.Min(entry => entry.Exists ? entry.Length : 0)];
        }

        for (var i = 0; i < sources.Length; i++)
        {
            var source = sources[i].Exists ? sources[i].Text(digits) : default;
            source = source[..Math.Min(source.Length, result.Length)];
            if (i > 0)
            {
                Apply(operation, result, source);
                continue;
            }

            source.CopyTo(result);
            if (operation == Operator.Not)
            {
                Invert(result);
            }
        }
    }

    private static void Apply(Operator operation, Span<byte> result, ReadOnlySpan<byte> source)
    {
        var wide = MemoryMarshal.Cast<byte, ulong>(source);
        var into = MemoryMarshal.Cast<byte, ulong>(result);
        for (var i = 0; i < wide.Length; i++)
        {
            into[i] = operation switch
            {
                Operator.And => into[i] & wide[i],
                Operator.Or => into[i] | wide[i],
                _ => into[i] ^ wide[i],
            };
        }

        for (var i = wide.Length * sizeof(ulong); i < source.Length; i++)
        {
            result[i] = (byte)(operation switch
            {
                Operator.And => result[i] & source[i],
                Operator.Or => result[i] | source[i],
                _ => result[i] ^ source[i],
            });
        }
    }

    private static void Invert(Span<byte> bytes)
    {
        foreach (ref var one in bytes)
        {
            one = (byte)~one;
        }
    }
}
