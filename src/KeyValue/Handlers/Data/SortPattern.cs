using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The patterns of SORT's BY and GET: <c>#</c>, <c>key*</c> and <c>key*->field</c>.</summary>
internal static class SortPattern
{
    /// <summary>Patterns name keys that routing and ACLs cannot see. False after an error reply.</summary>
    public static bool IsAllowed(CommandContext context, Guard guard, string option, ReadOnlySpan<byte> pattern)
    {
        if (!SpansSlots(context) && pattern is not [(byte)'#'] && SlotOf(pattern) != HashSlot.Of(context[1]))
        {
            context.Reply.Error(
                $"ERR {option} option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.");
            return false;
        }

        if (!guard.MayReadAllKeys(context))
        {
            context.Reply.Error($"ERR {option} option of SORT denied due to insufficient ACL permissions.");
            return false;
        }

        return true;
    }

    /// <summary>A copy of what the pattern names for an element; null if there is no such string or field.</summary>
    public static byte[]? Look(CommandContext context, ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> element)
    {
        var star = pattern.IndexOf((byte)'*');
        if (star < 0)
        {
            return pattern is [(byte)'#'] ? element.ToArray() : null;
        }

        var rest = pattern[(star + 1)..];
        var arrow = rest.IndexOf("->"u8) is >= 0 and var at && at + 2 < rest.Length ? at : rest.Length;
        byte[] key = [.. pattern[..star], .. element, .. rest[..arrow]];
        var table = SpansSlots(context) ? context.TableIn(context.Client.Database, key) : context.Table();
        var entry = table.Read(key, context.NowMs);
        if (arrow == rest.Length)
        {
            return entry.IsString ? entry.Text(stackalloc byte[IntegerText.MaxLength]).ToArray() : null;
        }

        return entry.Hash is { } hash && hash.TryGet(rest[(arrow + 2)..], context.ExpiredByMs(), out var value)
            ? value.ToArray() : null;
    }

    private static bool SpansSlots(CommandContext context) => context.Locks is { IsAtomic: true };

    /// <summary>The slot of all keys a pattern can name; -1 if a wildcard precedes the end of its hash tag.</summary>
    private static int SlotOf(ReadOnlySpan<byte> pattern)
    {
        var wildcard = pattern.IndexOfAny("*?[\\"u8);
        if (wildcard < 0)
        {
            return HashSlot.Of(pattern);
        }

        var open = pattern[..wildcard].IndexOf((byte)'{');
        return open >= 0 && pattern[open..wildcard].IndexOf((byte)'}') > 1 ? HashSlot.Of(pattern) : -1;
    }
}
