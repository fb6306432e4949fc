using System.CommandLine;
using Trefoil.Cli;
using Trefoil.Cli.Completion;
using Trefoil.Cli.Output;
using Trefoil.Unit.Client;
using Xunit;

namespace Trefoil.Unit.Cli;

/// <summary>Walks the command tree. A new verb must have the shared options, or be named here as one that needs none.</summary>
public sealed class SharedOptionsTests
{
    private static readonly string[] NotClients =
    [
        "start", "serve", "gateway", "demo", "local", "cert", "sim", "completion", "cluster recover", "assert keygen",
        "ts config", "health", // It reads the local server's configuration and sends no credentials.
        "backup list", "backup log", "backup verify", "backup check", "backup prune", "backup drill", "backup rekey",
    ];

    private static readonly string[] Shared =
        ["--node", "--tls", "--cacert", "--certs-dir", "--user", "--password-file"];

    private static readonly Dictionary<string, string> Needed = new()
    {
        ["cluster add"] = "NODE",
        ["cluster meet"] = "NODE",
        ["cluster create"] = "NODE",
        ["cluster reshard"] = "--to x --slots 1",
        ["cluster drain"] = "x",
        ["backup create"] = "--to x",
        ["backup archive"] = "--to x",
        ["backup restore"] = "--from x",
        ["standby follow"] = "--from x",
        ["standby switchover"] = "--from x --active NODE",
        ["ts set-shards"] = "readonly 0",
        ["ts import"] = "--from http://NODE",
        ["ts export"] = "--db x",
        ["mcp"] = "--read-only",
        ["assert learn"] = "--prefix x",
        ["assert forget"] = "--prefix x",
        ["assert vote"] = "x --value 1",
        ["assert review"] = "x --state Approved",
    };

    public static TheoryData<string> Clients => [.. Verbs(CommandLine.Root(), "").Keys
        .Where(verb => !NotClients.Any(other => $"{verb} ".StartsWith($"{other} ", StringComparison.Ordinal)))];

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task A_verb_logs_in_at_the_named_node_and_keeps_errors_off_stdout(string verb)
    {
        var command = Verbs(CommandLine.Root(), "")[verb];
        var hasNode = verb != "cluster create"; // Its arguments are its nodes.
        string[] format = verb == "mcp" ? [] : ["-o", "json"]; // Its output is the protocol.
        Assert.Empty(Shared.Skip(hasNode ? 0 : 1).Concat(format is [] ? [] : ["--output"])
            .Except(command.Options.Select(option => option.Name)));

        await using var node = new ScriptedNode(_ => "-WRONGPASS no\r\n");
        var own = Needed.GetValueOrDefault(verb)?.Replace("NODE", $"{node.Address}", StringComparison.Ordinal).Split(' ')
            ?? [.. command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues > 0).Select(_ => "x")];
        string[] named = hasNode ? ["--node", $"{node.Address}"] : [];
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "sesame\n", TestContext.Current.CancellationToken);
        using var output = new StringWriter();
        using var error = new StringWriter();
        var exitCode = await CommandLine.RunAsync(
            [.. verb.Split(' '), .. own, .. named, "--user", "ann", "--password-file", file, .. format], output, error);
        File.Delete(file);

        Assert.Contains($"{node.Address} refused the login", error.ToString(), StringComparison.Ordinal);
        Assert.EndsWith("AUTH ann sesame", node.Heard[0], StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, exitCode);
        Assert.Matches(@"^(\{[\s\S]*\}\s*)?$", output.ToString());
    }

    [Theory]
    [InlineData("ts write x --format")]
    [InlineData("assert import x --type")]
    [InlineData("backup restore --from x --until")]
    public async Task A_refused_value_is_quoted_without_its_control_characters(string words)
    {
        using var error = new StringWriter();
        var exitCode = await CommandLine.RunAsync([.. words.Split(' '), "\e[2Jwrong"], TextWriter.Null, error);

        Assert.Equal(ExitCodes.Usage, exitCode);
        Assert.Contains("[2Jwrong", error.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain('\e', error.ToString());
    }

    [Theory]
    [InlineData(":cl", "cluster")]
    [InlineData("cluster :re", "remove reshard rebalance replace recover")]
    [InlineData("user token :", "add remove")]
    [InlineData("kv :--n", "--node")]
    [InlineData("kv :--h", "--help")]
    [InlineData("kv -o :", "table json")]
    [InlineData("kv --output = :j", "json")]
    [InlineData("kv --cacert :", "")]
    [InlineData("kv -- :--n", "")]
    [InlineData("bench --clients 4 :k", "keys")]
    [InlineData("user add x --role :r", "reader")]
    [InlineData("backup restore --model :", "keys assertions timeseries")]
    [InlineData("backup drill --until :", "latest")]
    [InlineData("completion :f", "fish")]
    public void Completion_follows_the_command_tree(string words, string expected) => Assert.Equal(
        expected.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(),
        Suggestions.For(CommandLine.Root(), words.Split(' ')).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('\t')[0]).Order());

    private static Dictionary<string, Command> Verbs(Command parent, string path) => parent.Subcommands
        .SelectMany(command => Verbs(command, $"{path} {command.Name}".Trim()))
        .Concat(parent.Subcommands.Count == 0 || parent.Arguments.Count > 0 ? [new(path, parent)] : []).ToDictionary();
}
