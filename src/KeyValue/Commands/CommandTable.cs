using System.Text;

namespace Trefoil.KeyValue.Commands;

/// <summary>This server's commands by name. Lookup is case-insensitive and does not allocate.</summary>
internal sealed class CommandTable
{
    /// <summary>The Redis version reported to clients, as in Valkey 9.1, whose commands these are.</summary>
    public const string RedisVersion = "7.2.4";

    private readonly NameIndex _index;
    private readonly NameIndex _unserved;

    private CommandTable(CommandSpec[] commands, CommandSpec[] unserved)
    {
        Commands = commands;
        _index = new NameIndex(commands, spec => spec.Name);
        _unserved = new NameIndex(unserved, spec => spec.Name);
        foreach (var container in commands.Where(spec => spec.Subcommands.Count > 0))
        {
            container.SubcommandIndex = new NameIndex(container.Subcommands, spec => spec.Name[(container.Name.Length + 1)..]);
        }
    }

    /// <summary>Top-level commands, sorted by name.</summary>
    public IReadOnlyList<CommandSpec> Commands { get; }

    /// <summary>Commands and subcommands.</summary>
    public IEnumerable<CommandSpec> All => Commands.SelectMany(spec => spec.Subcommands.Prepend(spec));

    /// <summary>The commands that a node serves. Each handler runs the command on its context's server.</summary>
    public static CommandTable Served() => Build(CommandRows.All
        .ExceptBy(CommandRows.All.Select(ContainerOf).Except(["command"]), row => row.Name)
        .Where(row => Unserved.Reason(row) is null)
        .Select(row => new CommandBinding(
            row.Name, context => context.Commands.FindFull(Encoding.ASCII.GetBytes(row.Name))!.Handler!(context))));

    /// <summary>Builds a table of the bound rows. A name that has no row or is bound twice is a bug.</summary>
    public static CommandTable Build(IEnumerable<CommandBinding> bindings)
    {
        var handlers = bindings.ToDictionary(binding => binding.Name, binding => binding.Handler, StringComparer.Ordinal);
        var rows = Array.ConvertAll(CommandRows.All, row => row.Copy());
        var unknown = handlers.Keys.Except(rows.Select(row => row.Name)).ToList();
        if (unknown.Count > 0)
        {
            throw new ArgumentException($"No row in the command table for '{unknown[0]}'", nameof(bindings));
        }

        var subcommands = rows.Where(row => ContainerOf(row) is not null && handlers.ContainsKey(row.Name)).ToLookup(row => ContainerOf(row)!);
        var served = new List<CommandSpec>();
        foreach (var row in rows.Where(row => ContainerOf(row) is null))
        {
            var children = subcommands[row.Name].ToArray();
            if (children.Length == 0 && !handlers.ContainsKey(row.Name))
            {
                continue;
            }

            row.Handler = handlers.GetValueOrDefault(row.Name);
            foreach (var child in children)
            {
                child.Handler = handlers[child.Name];
            }

            row.Subcommands = children;
            row.IsQuick = row.Keys.First == 1 && (row.Has(CommandFlags.Fast) || row.Has(CommandTraits.Quick));
            served.Add(row);
        }

        return new CommandTable([.. served], [.. rows.Where(row => row.Handler is null && row.Subcommands.Count == 0)]);
    }

    private static string? ContainerOf(CommandSpec row) => row.Name.IndexOf('|', StringComparison.Ordinal) is > 0 and var bar ? row.Name[..bar] : null;

    /// <summary>The top-level command <paramref name="name"/>, or null.</summary>
    public CommandSpec? Find(ReadOnlySpan<byte> name) => _index.Find(name);

    /// <summary>A Redis command (or <c>container|subcommand</c>) that has a row but no handler here; null for any other
    /// name.</summary>
    public CommandSpec? FindUnserved(ReadOnlySpan<byte> name) => _unserved.Find(name);

    /// <summary>The subcommand <paramref name="name"/> of a container, or null.</summary>
    public static CommandSpec? Find(CommandSpec container, ReadOnlySpan<byte> name)
    {
        return container.SubcommandIndex?.Find(name);
    }

    /// <summary>The command written <c>name</c> or <c>container|subcommand</c>, or null.</summary>
    public CommandSpec? FindFull(ReadOnlySpan<byte> name)
    {
        var bar = name.IndexOf((byte)'|');
        return bar < 0 ? Find(name) : Find(name[..bar]) is { } container ? Find(container, name[(bar + 1)..]) : null;
    }
}

/// <summary>Open-addressed hash of ASCII names, case-insensitive.</summary>
internal sealed class NameIndex
{
    private readonly (byte[] Name, CommandSpec Spec)[] _cells;
    private readonly int _mask;

    public NameIndex(IReadOnlyList<CommandSpec> specs, Func<CommandSpec, string> nameOf)
    {
        var size = 16;
        while (size < specs.Count * 4)
        {
            size *= 2;
        }

        _mask = size - 1;
        _cells = new (byte[], CommandSpec)[size];
        foreach (var spec in specs)
        {
            var name = Encoding.ASCII.GetBytes(nameOf(spec));
            var at = Hash(name) & _mask;
            while (_cells[at].Spec is not null)
            {
                at = (at + 1) & _mask;
            }

            _cells[at] = (name, spec);
        }
    }

    public CommandSpec? Find(ReadOnlySpan<byte> name)
    {
        for (var at = Hash(name) & _mask; ; at = (at + 1) & _mask)
        {
            ref readonly var cell = ref _cells[at];
            if (cell.Spec is null || Ascii.EqualsIgnoreCase(cell.Name, name))
            {
                return cell.Spec;
            }
        }
    }

    private static int Hash(ReadOnlySpan<byte> name)
    {
        // Length and up to 24 letters: enough for every name, and bounded for a "name" of 512 MB.
        var hash = (uint)name.Length;
        foreach (var letter in name.Length > 24 ? name[..24] : name)
        {
            hash = (hash * 31) + (letter | 0x20u);
        }

        return (int)(hash & int.MaxValue);
    }
}
