using System.Text.Json;

namespace Trefoil.KeyValue.Commands;

/// <summary>Runs one command: reads its arguments from the context, and writes or defers exactly one reply. Commands
/// with keys run under their slot's lock.</summary>
internal delegate void CommandHandler(CommandContext context);

/// <summary>Binds a handler to a command table row by name: <c>get</c>, or <c>object|encoding</c> for a
/// subcommand.</summary>
internal sealed record CommandBinding(string Name, CommandHandler Handler);

/// <summary>One command as data: what dispatch, routing, COMMAND and the documentation derive from.</summary>
/// <remarks>Rows come from <c>Commands/Table/*.jsonl</c>; only those that a handler is bound to are served.</remarks>
internal sealed class CommandSpec
{
    /// <summary>Lower case; a subcommand's is <c>parent|child</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Exact number of arguments with the name; negative: at least that many.</summary>
    public required int Arity { get; init; }

    public CommandFlags Flags { get; init; }

    /// <summary>Keys at fixed positions; for the others see <see cref="KeySpecs"/>.</summary>
    public KeySpec Keys { get; init; }

    /// <summary>Without the <c>@</c>.</summary>
    public IReadOnlyList<string> AclCategories { get; init; } = [];

    public IReadOnlyList<string> Tips { get; init; } = [];

    /// <summary>The full key specifications, as COMMAND shows them.</summary>
    public IReadOnlyList<KeySpecification> KeySpecs
    {
        get;
        init => (field, HasKeySpecs) = (value, value is [_, ..]);
    } = [];

    /// <summary>Spares routing an interface call for each command.</summary>
    internal bool HasKeySpecs { get; private init; }

    public string Group { get; init; } = "";

    public string Since { get; init; } = "";

    public string Summary { get; init; } = "";

    public string Complexity { get; init; } = "";

    /// <summary>Name-sorted; empty unless this is a container.</summary>
    public IReadOnlyList<CommandSpec> Subcommands { get; internal set; } = [];

    /// <summary>Null for a container that only has subcommands.</summary>
    public CommandHandler? Handler { get; internal set; }

    /// <summary>History, arguments and deprecation for COMMAND DOCS; undefined if the row has none.</summary>
    internal JsonElement Documentation { get; init; }

    /// <summary>The row's position in the table, and so its bit in a user's permissions.</summary>
    internal int Index { get; init; }

    internal bool IsAudited { get; init; }

    internal CommandTraits Traits { get; init; }

    /// <summary>How a gateway routes it; empty if that follows from its keys, flags and tips.</summary>
    internal string GatewayPolicy { get; init; } = "";

    internal bool IsScriptable => !Has(CommandFlags.NoScript) && !Has(CommandTraits.Unscriptable);

    internal CommandReach Reach { get; init; }

    /// <summary>It has a key and takes about constant time.</summary>
    internal bool IsQuick { get; set; }

    internal NameIndex? SubcommandIndex { get; set; }

    /// <summary>It may change keys or publish.</summary>
    internal bool IsReplicated => Has(CommandFlags.Write) || Has(CommandTraits.Replicated);

    /// <summary>True when <paramref name="count"/> arguments (with the name) satisfy <see cref="Arity"/>.</summary>
    public bool AcceptsArity(int count) => Arity >= 0 ? count == Arity : count >= -Arity;

    public bool Has(CommandFlags flag) => (Flags & flag) != 0;

    internal bool Has(CommandTraits trait) => (Traits & trait) != 0;

    /// <summary>Copies this row for another table, which binds its own handlers.</summary>
    internal CommandSpec Copy() => (CommandSpec)MemberwiseClone();
}
