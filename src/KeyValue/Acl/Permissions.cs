using System.Collections;
using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Security;

namespace Trefoil.KeyValue.Acl;

/// <summary>A user's compiled rules for commands, keys, channels and databases. Immutable.</summary>
/// <remarks>A member applies to one rule set, unless it is documented to check all <see cref="Sets"/>.</remarks>
internal sealed class Permissions
{
    /// <summary>In Redis' order.</summary>
    public static readonly string[] Categories =
    [
        "keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo",
        "stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting",
    ];

    private const int MaxSubjectBytes = 1024;

    private static readonly ConditionalWeakTable<User, Permissions> Compiled = [];

    [ThreadStatic]
    private static List<(int Position, KeySpecification Specification)>? _found;

    private readonly BitArray _commands = new(CommandRows.All.Length);
    private readonly (Rights Rights, byte[] Pattern)[] _keys;
    private readonly byte[][] _prefixes; // of the patterns "literal*" with both rights
    private readonly byte[][] _channels;
    private readonly List<(int Row, byte[] Argument)> _firstArguments = []; // of rules such as +select|0
    private readonly int[]? _databases; // null: all
    private readonly bool _allKeys;
    private readonly bool _allChannels;

    private Permissions(User user)
    {
        foreach (var rule in user.Commands)
        {
            foreach (var row in RowsOf(rule))
            {
                _commands[row.Index] = rule[0] == '+';
                _firstArguments.RemoveAll(allowed => allowed.Row == row.Index);
            }

            if (FirstArgumentOf(rule) is var (command, argument))
            {
                _firstArguments.Add((command.Index, Encoding.UTF8.GetBytes(argument)));
            }
        }

        _keys =
        [
            .. user.Keys.Select(rule => rule.Split('~', 2)).Select(parts => (
                parts[0] switch { "%R" => Rights.Read, "%W" => Rights.Write, _ => Rights.Read | Rights.Write },
                Encoding.UTF8.GetBytes(parts[1]))),
        ];
        _prefixes =
        [
            .. _keys.Where(key => key is { Rights: Rights.Read | Rights.Write, Pattern: [.., (byte)'*'] })
                .Select(key => key.Pattern[..^1]).Where(prefix => !prefix.AsSpan().ContainsAny("*?[\\"u8)),
        ];
        _channels = [.. user.Channels.Select(rule => Encoding.UTF8.GetBytes(rule[1..]))];
        (_allKeys, _allChannels) = (user.Keys.Contains("~*"), user.Channels.Contains("&*"));
        _databases = user.KeyDatabases?.ToArray();
        IsUnrestricted = _allKeys && _allChannels && _databases is null && _commands.HasAllSet();
        Sets = [this, .. user.Selectors.Select(selector => new Permissions(selector))];
    }

    /// <summary>The user's own rules, then its selectors.</summary>
    public Permissions[] Sets { get; }

    public bool IsUnrestricted { get; }

    public static Permissions Of(User user) => Compiled.GetValue(user, static user => new(user));

    /// <summary>Why a user's command rules are invalid; null if they are valid.</summary>
    public static string? Problem(User user) => user.Selectors.Prepend(user).SelectMany(set => set.Commands)
        .Where(rule => !RowsOf(rule).Any() && FirstArgumentOf(rule) is null)
        .Select(rule => $"Error in ACL SETUSER modifier '{rule}': " + rule.Split('|') switch
        {
            [['+', ..], ""] => "Syntax error",
            [['+', ..] command, var subcommand, _] when RowsOf($"{command}|{subcommand}").Any() =>
                "Allowing first-arg of a subcommand is not supported",
            _ => "Unknown command or category name in ACL",
        })
        .FirstOrDefault();

    public bool MayRun(CommandSpec spec) => _commands[spec.Index] || spec.Has(CommandFlags.NoAuth);

    /// <summary>Fast path for fixed-position keys and prefix patterns. If false, use <see cref="Check"/>.</summary>
    public bool PlainlyAllows(CommandSpec spec, CommandArguments words)
    {
        var keys = spec.Keys;
        if (!_commands[spec.Index] || keys.First == 0 || spec.Has(CommandFlags.MovableKeys | CommandFlags.PubSub)
            || _databases is not null)
        {
            return false;
        }

        var last = keys.Last < 0 ? words.Count + keys.Last : Math.Min(keys.Last, words.Count - 1);
        for (var at = keys.First; at <= last; at += keys.Step)
        {
            var prefix = 0;
            while (prefix < _prefixes.Length && !words[at].StartsWith(_prefixes[prefix]))
            {
                prefix++;
            }

            if (prefix == _prefixes.Length)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>As in Redis, a subscription's pattern must equal one of the user's.</summary>
    public bool MayUseChannel(ReadOnlySpan<byte> channel, bool isPattern)
    {
        foreach (var allowed in _channels)
        {
            if (isPattern ? channel.SequenceEqual(allowed) : GlobPattern.IsMatch(allowed, channel))
            {
                return true;
            }
        }

        return _allChannels;
    }

    /// <summary>Checks the command that starts at argument <paramref name="offset"/>. Returns null if any rule set
    /// allows it, otherwise the denial of the set that came closest.</summary>
    public Denial? Check(CommandSpec spec, CommandArguments words, int database, int offset = 0)
    {
        var closest = CheckSet(spec, words, database, offset);
        for (var i = 1; i < Sets.Length && closest is not null; i++)
        {
            var denial = Sets[i].CheckSet(spec, words, database, offset);
            closest = denial is null || denial.Stage > closest.Stage ? denial : closest;
        }

        return closest;
    }

    /// <summary>Whether one rule set allows both the command and reading all keys, for SORT with patterns.</summary>
    public bool MayReadAllKeys(CommandSpec spec, int database) =>
        Sets.Any(set => set.MayRun(spec) && set.MayUseDatabase(database)
            && set._keys.Any(key => key.Rights.HasFlag(Rights.Read) && key.Pattern is [(byte)'*']));

    /// <summary>Whether any rule set may read the key (in this database), and therefore see its name.</summary>
    public bool MayRead(ReadOnlySpan<byte> key, int? database = null)
    {
        var isAllowed = false;
        foreach (var set in Sets)
        {
            isAllowed = isAllowed
                || ((database is not { } number || set.MayUseDatabase(number)) && set.MayUseKey(key, Rights.Read));
        }

        return isAllowed;
    }

    public bool MayUseDatabase(long database) => _databases is null || _databases.Contains((int)database);

    private Denial? CheckSet(CommandSpec spec, CommandArguments words, int database, int offset) =>
        (_databases is null ? null : DatabaseAccess.Check(this, spec, words, database, offset))
        ?? (MayRun(spec) || AllowsFirstArgument(spec, words, offset) ? null : new Denial("command", spec.Name))
        ?? (_allKeys || spec.KeySpecs.Count == 0 ? null : CheckKeys(spec, words, offset))
        ?? (_allChannels || !spec.Has(CommandFlags.PubSub) ? null : CheckChannels(spec, words, offset));

    private bool AllowsFirstArgument(CommandSpec spec, CommandArguments words, int offset)
    {
        foreach (var (row, argument) in _firstArguments)
        {
            if (row == spec.Index && words.Count > offset + 1 && words.Is(offset + 1, argument))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Splits a rule that allows one first argument of a command without subcommands; else null.</summary>
    private static (CommandSpec Command, string Argument)? FirstArgumentOf(string rule) =>
        rule.Split('|') is [['+', not '@', ..] name, [_, ..] argument] && RowsOf(name).ToList() is [var row]
            ? (row, argument)
            : null;

    private static IEnumerable<CommandSpec> RowsOf(string rule) => rule[1..] switch
    {
        "@all" => CommandRows.All,
        ['@', .. var category] => CommandRows.All.Where(row => row.AclCategories.Contains(category)),
        var name => CommandRows.All.Where(
            row => row.Name == name || row.Name.StartsWith(name + '|', StringComparison.Ordinal)),
    };

    private static Denial Denied(string reason, ReadOnlySpan<byte> subject) =>
        new(reason, Encoding.Latin1.GetString(subject[..Math.Min(subject.Length, MaxSubjectBytes)]));

    private Denial? CheckKeys(CommandSpec spec, CommandArguments words, int offset)
    {
        var found = _found ??= [];
        found.Clear();
        if (!KeyExtractor.TryFind(spec, words, offset, found))
        {
            return Denied("key", []); // Keys that cannot be found cannot be checked.
        }

        foreach (var (position, specification) in found)
        {
            var flags = VariableKeyFlags.Of(words, offset, specification.Flags);

            // The command table marks HGETEX as read access only, but it can make fields expire.
            var needed = (flags.Contains("access") ? Rights.Read : Rights.None)
                | (flags.Contains("update") || flags.Contains("insert") || flags.Contains("delete")
                    || spec.Name == "hgetex"
                    ? Rights.Write
                    : Rights.None);
            if (!MayUseKey(words[offset + position], needed) && !flags.Contains("not_key"))
            {
                return Denied("key", words[offset + position]);
            }
        }

        return null;
    }

    /// <summary>As in Redis, one pattern must give all the rights that are needed.</summary>
    public bool MayUseKey(ReadOnlySpan<byte> key, Rights needed)
    {
        foreach (var (rights, pattern) in _keys)
        {
            if ((rights & needed) == needed && (pattern is [(byte)'*'] || GlobPattern.IsMatch(pattern, key)))
            {
                return true;
            }
        }

        return false;
    }

    private Denial? CheckChannels(CommandSpec spec, CommandArguments words, int offset)
    {
        var end = spec.Name switch
        {
            "publish" or "spublish" or "trefoil.deliver" => offset + 2,
            "subscribe" or "ssubscribe" or "psubscribe" => words.Count,
            _ => 0,
        };
        for (var i = offset + 1; i < end; i++)
        {
            if (!MayUseChannel(words[i], spec.Name == "psubscribe"))
            {
                return Denied("channel", words[i]);
            }
        }

        return null;
    }
}
