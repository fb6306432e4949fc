using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>DEL, UNLINK, EXISTS, TOUCH, TYPE.</summary>
internal static class KeyCommands
{
    /// <summary>Also serves UNLINK: either way, large values are freed in the background.</summary>
    public static void Del(CommandContext context)
    {
        var removed = 0;
        for (var i = 1; i < context.Count; i++)
        {
            removed += context.Delete(i) ? 1 : 0;
        }

        context.Reply.Integer(removed);
    }

    /// <summary>A key named twice counts twice. EXISTS does not count as an access.</summary>
    public static void Exists(CommandContext context)
    {
        var found = 0;
        for (var i = 1; i < context.Count; i++)
        {
            found += context.Table(i).Peek(context[i], context.NowMs).Exists ? 1 : 0;
        }

        context.Reply.Integer(found);
    }

    public static void Touch(CommandContext context)
    {
        var found = 0;
        for (var i = 1; i < context.Count; i++)
        {
            found += context.Table(i).Read(context[i], context.NowMs).Exists ? 1 : 0;
        }

        context.Reply.Integer(found);
    }

    public static void Type(CommandContext context) => context.Reply.Simple(NameOf(context.Peek().Type));

    public static ReadOnlySpan<byte> NameOf(EntryType type) => type switch
    {
        EntryType.String => "string"u8,
        EntryType.Hash => "hash"u8,
        EntryType.List => "list"u8,
        EntryType.Set => "set"u8,
        EntryType.SortedSet => "zset"u8,
        EntryType.Stream => "stream"u8,
        _ => "none"u8,
    };
}
