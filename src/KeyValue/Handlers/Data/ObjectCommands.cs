using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>OBJECT, with Valkey's encoding names. Encodings change at the same limits as in Valkey.</summary>
internal static class ObjectCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("object|encoding", Encoding),
        new("object|refcount", References),
        new("object|help", HelpText.Subcommands),
    ];

    /// <summary>Valkey's name for the encoding of a value, which must exist.</summary>
    public static ReadOnlySpan<byte> EncodingOf(KeyEntry entry) => entry.Type switch
    {
        EntryType.String when entry.IsInteger => "int"u8,
        EntryType.String => entry.IsRaw ? "raw"u8 : "embstr"u8,
        EntryType.Hash => entry.Hash!.Value.IsPacked ? "listpack"u8 : "hashtable"u8,
        EntryType.List => entry.List!.Value.IsChunked ? "quicklist"u8 : "listpack"u8,
        EntryType.Set when entry.Set!.Value.IsIndexed => "hashtable"u8,
        EntryType.Set => entry.Set!.Value.IsIntegers ? "intset"u8 : "listpack"u8,
        EntryType.Stream => "stream"u8,
        _ => entry.SortedSet!.Value.IsPacked ? "listpack"u8 : "skiplist"u8,
    };

    private static void Encoding(CommandContext context)
    {
        if (TryFind(context, out var entry))
        {
            context.Reply.Bulk(EncodingOf(entry));
        }
    }

    /// <summary>No value is shared between keys.</summary>
    private static void References(CommandContext context)
    {
        if (TryFind(context, out _))
        {
            context.Reply.Integer(1);
        }
    }

    /// <summary>Looks up the key without recording an access, or replies null.</summary>
    private static bool TryFind(CommandContext context, out KeyEntry entry)
    {
        entry = context.Table().Peek(context[2], context.NowMs, notifies: false);
        if (!entry.Exists)
        {
            context.Reply.Null();
        }

        return entry.Exists;
    }
}
