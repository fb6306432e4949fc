using System.Text;
using System.Text.Json;
using Trefoil.KeyValue.Commands;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Docs.ReferenceTests;

namespace Trefoil.Unit.Docs;

/// <summary>Generates the page of Valkey's commands from the command table and the list of intended differences.</summary>
public sealed class CompatibilityPageTests
{
    private const string Introduction = $"""
        Trefoil has the commands and replies of Valkey {ServerVersion.Valkey}, in RESP2 and RESP3. This page lists every intended
        difference, so any other is a bug. See also the [syntax](commands.md#redis-commands), what a
        [gateway](../operating/gateway.md) does differently, and [how this is tested](../testing.md#redis-own-suite).
        """;

    /// <summary>They have a handler, so that clients find them in COMMAND, but always answer with an error.</summary>
    private static readonly (string Reason, string[] Names)[] AlwaysRefused =
    [
        ("Trefoil assigns replicas itself. To follow a Redis server, use 'trefoil kv import --follow'", ["replicaof", "slaveof"]),
        ("Use 'trefoil cluster failover' or CLUSTER FAILOVER", ["failover"]),
        ("There is no ACL file: users are stored as they change", ["acl|load", "acl|save"]),
    ];

    private static readonly (string Reason, string[] Names)[] Refused = [.. Unserved.Commands, .. AlwaysRefused];

    [Fact]
    public void The_compatibility_page_is_current()
    {
        var (commands, tables) = (ValkeyCommands(), ReadDifferences());
        var differing = tables.SelectMany(table => table.Rows).SelectMany(row => row[0].Split(", ")).ToHashSet();
        var refused = Refused.SelectMany(group => group.Names).Select(Upper).ToHashSet();
        var served = CommandTable.Served().All.Where(spec => spec.Handler is not null).Select(spec => Upper(spec.Name));
        Assert.Empty(differing.Concat(refused).Except(commands.Select(command => command.Name)));
        Assert.Empty(commands.Select(command => command.Name).Except(served).Except(refused));

        var status = commands.ToLookup(
            command => (command.Group, refused.Contains(command.Name) ? 2 : differing.Contains(command.Name) ? 1 : 0),
            command => command.Name);
        var page = new StringBuilder($"{Introduction}\n\n## Status\n\n")
            .Append($"Of {commands.Count} commands and subcommands, {commands.Count - refused.Count} are served.\n\n")
            .Append(Table(
                ["Group", "As in Valkey", "With [differences](#differences)", "[Refused](#refused)"],
                commands.Select(command => command.Group).Distinct().Order(StringComparer.Ordinal).Select(group =>
                    new[] { group, Code(status[(group, 0)]), Code(status[(group, 1)]), Code(status[(group, 2)]) })))
            .Append("## Differences\n\n");
        foreach (var (title, rows) in tables)
        {
            page.Append($"### {title}\n\n").Append(Table(
                ["Commands", "In Trefoil", "Why"], rows.Select(row => new[] { Code(row[0].Split(", ")), row[1], row[2] })));
        }

        page.Append("## Refused\n\n").Append(Table(
            ["Commands", "Why, and what to use"],
            [
                .. Refused.Select(group => new[] { Code(group.Names.Select(Upper)), group.Reason }),
                .. Unserved.Options.Select(option => new[] { option.Form, option.Reason }),
                .. Unserved.Debug.Select(group => new[] { $"`DEBUG` with {Code(group.Names)}", group.Reason }),
            ]));
        Check("compatibility", "Compatibility with Valkey and Redis", page.ToString(), nameof(CompatibilityPageTests));
    }

    private static string Upper(string command) => command.Replace('|', ' ').ToUpperInvariant();

    private static string Code(IEnumerable<string> names) => string.Join(", ", names.Select(name => $"`{name}`"));

    /// <summary>Without those that only hold subcommands.</summary>
    private static List<(string Name, string Group)> ValkeyCommands()
    {
        var rows = File.ReadLines(Repository.PathOf("src/KeyValue/Commands/Table/valkey-9.1.jsonl"))
            .Select(line => JsonElement.Parse(line))
            .Select(row => (Name: row.GetProperty("name").GetString()!, Group: row.GetProperty("group").GetString()!)).ToList();
        var containers = rows.Where(row => row.Name.Contains('|')).Select(row => row.Name.Split('|')[0]).Except(["command"]);
        return [.. rows.ExceptBy(containers, row => row.Name).Select(row => (Upper(row.Name), row.Group))];
    }

    private static List<(string Title, List<string[]> Rows)> ReadDifferences()
    {
        var tables = new List<(string Title, List<string[]> Rows)>();
        foreach (var line in File.ReadLines(Repository.PathOf("tests/Unit/Docs/valkey-differences.txt")).Skip(1))
        {
            if (line is ['=', ' ', .. var title])
            {
                tables.Add((title, []));
            }
            else
            {
                tables[^1].Rows.Add(line.Split(" | "));
            }
        }

        return tables;
    }
}
