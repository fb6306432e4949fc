using System.CommandLine;
using Trefoil.Cli;
using Trefoil.Cli.Help;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("")]
    [InlineData("start")]
    [InlineData("serve")]
    [InlineData("gateway")]
    [InlineData("health")]
    [InlineData("demo")]
    [InlineData("local")]
    [InlineData("local up")]
    [InlineData("local status")]
    [InlineData("local down")]
    [InlineData("local kill")]
    [InlineData("local restart")]
    [InlineData("top")]
    [InlineData("user")]
    [InlineData("user add")]
    [InlineData("cluster")]
    [InlineData("cluster recover")]
    [InlineData("cluster status")]
    [InlineData("cluster nodes")]
    [InlineData("cluster slots")]
    [InlineData("cluster check")]
    [InlineData("cluster create")]
    [InlineData("cluster add")]
    [InlineData("cluster remove")]
    [InlineData("cluster manage")]
    [InlineData("cluster upgrade")]
    [InlineData("cluster reshard")]
    [InlineData("cluster rebalance")]
    [InlineData("cluster drain")]
    [InlineData("cluster failover")]
    [InlineData("cluster meet")]
    [InlineData("cluster forget")]
    [InlineData("ts")]
    [InlineData("ts write")]
    [InlineData("ts query")]
    [InlineData("ts databases")]
    [InlineData("ts shards")]
    [InlineData("ts config")]
    [InlineData("ts config check")]
    [InlineData("assert")]
    [InlineData("assert put")]
    [InlineData("assert vote")]
    [InlineData("assert retract")]
    [InlineData("assert review")]
    [InlineData("assert keygen")]
    [InlineData("assert get")]
    [InlineData("assert query")]
    [InlineData("assert explain")]
    [InlineData("assert import")]
    [InlineData("assert export")]
    [InlineData("assert watch")]
    [InlineData("kv")]
    [InlineData("kv import")]
    [InlineData("bench")]
    [InlineData("completion")]
    [InlineData("sim")]
    [InlineData("sim scenarios")]
    [InlineData("sim check-history")]
    public async Task Help_is_kept_word_for_word(string command)
    {
        var (exitCode, output, error) = await RunAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);

        Assert.Equal((0, ""), (exitCode, error));
        Golden.Check("Cli", command.Length == 0 ? "help" : "help-" + command.Replace(' ', '-'), WithProgramName(output));
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("backup create")]
    [InlineData("backup archive")]
    [InlineData("backup list")]
    [InlineData("backup verify")]
    [InlineData("backup check")]
    [InlineData("backup prune")]
    [InlineData("backup restore")]
    [InlineData("backup drill")]
    [InlineData("backup rekey")]
    public Task Help_of_backup_is_kept_word_for_word(string command) => Help_is_kept_word_for_word(command);

    [Theory]
    [InlineData("")]
    [InlineData("start")]
    [InlineData("serve")]
    [InlineData("gateway")]
    public async Task Help_fits_a_screen_and_help_all_has_the_rest(string command)
    {
        var words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var (brief, all) = (await RunAsync([.. words, "--help"]), await RunAsync([.. words, "--help-all"]));

        Assert.InRange(brief.Output.Count(letter => letter == '\n'), 10, 50);
        Assert.Contains("--help-all", brief.Output, StringComparison.Ordinal);
        Assert.Equal((0, ""), (all.ExitCode, all.Error));
        Golden.Check("Cli", $"help-all-{command}".TrimEnd('-'),
            WithProgramName(all.Output));
    }

    [Fact]
    public async Task Every_verb_has_an_example_that_parses()
    {
        var folder = Directory.CreateTempSubdirectory("trefoil-examples-");
        var key = Path.Combine(folder.FullName, "alice.key");
        Assert.Equal(0, (await RunAsync(["assert", "keygen", key])).ExitCode);
        var root = CommandLine.Root();
        var examples = HelpPage.Examples().ToDictionary(
            line => line, line => root.Parse(line.Replace('\'', '"').Replace("alice.key", $"\"{key}\"")));
        folder.Delete(recursive: true);

        Assert.Empty(examples.SelectMany(pair => pair.Value.Errors.Select(error => $"{pair.Key}: {error.Message}")));
        Assert.Empty(Leaves(root).Except(examples.Values.Select(parsed => parsed.CommandResult.Command))
            .Select(HelpPage.PathOf));

        static IEnumerable<Command> Leaves(Command command) =>
            command.Subcommands.Count == 0 ? [command] : command.Subcommands.SelectMany(Leaves);
    }

    [Fact]
    public async Task Version_is_one_line() => Assert.Matches(
        @"^trefoil \d+\.\d+\.\d+ \(commit ([0-9a-f]{8}|unknown), feature levels up to 6\)\n$",
        (await RunAsync(["--version"])).Output);

    [Theory]
    [InlineData("locla", "unknown command 'locla'. Did you mean 'local'? See `trefoil --help`.")]
    [InlineData("local up --dir d --alnoe", "unknown option '--alnoe'. Did you mean '--alone'? See `trefoil local up --help`.")]
    [InlineData("local sideways", "unknown command 'sideways'. See `trefoil local --help`.")]
    [InlineData("local up", "Option '--dir' is required. See `trefoil local up --help`.")]
    [InlineData("cluster manage --sharded maybe", "unknown argument 'maybe'. See `trefoil cluster manage --help`.")]
    [InlineData("cluster reshrad", "unknown command 'reshrad'. Did you mean 'reshard'? See `trefoil cluster --help`.")]
    [InlineData("cluster status --node nowhere:x", "invalid address 'nowhere:x': use host:port, such as 127.0.0.1:6379. See `trefoil cluster status --help`.")]
    [InlineData("cluster status -o yaml", "--output must be table or json, not 'yaml'. See `trefoil cluster status --help`.")]
    [InlineData("cluster reshard --slots 5", "cluster reshard: --to is required: the node that receives the slots. See `trefoil cluster reshard --help`.")]
    [InlineData("cluster reshard --to x", "cluster reshard: pass exactly one of --slots and --ranges. See `trefoil cluster reshard --help`.")]
    [InlineData("cluster reshard --to x --slots 5 --ranges 1", "cluster reshard: pass exactly one of --slots and --ranges. See `trefoil cluster reshard --help`.")]
    [InlineData("cluster reshard --to x --ranges 0-5,5", "cluster reshard: 0-5 and 5 overlap: name each slot once. See `trefoil cluster reshard --help`.")]
    [InlineData("cluster reshard --to x --slots 0", "cluster reshard: --slots must be from 1 to 16384. See `trefoil cluster reshard --help`.")]
    [InlineData("cluster reshard --to x --slots 1 --parallel 0", "--parallel must be from 1 to 16384, not '0'. See `trefoil cluster reshard --help`.")]
    [InlineData("cluster rebalance --weight x", "invalid weight 'x': use NODE=W with W of 0 or more, such as 127.0.0.1:7001=0.5. See `trefoil cluster rebalance --help`.")]
    [InlineData("cluster rebalance --threshold -3", "--threshold must be a percentage of 0 or more, not '-3'. See `trefoil cluster rebalance --help`.")]
    [InlineData("cluster create 127.0.0.1:1 127.0.0.1:1", "cluster create: 127.0.0.1:1 is named twice.")]
    [InlineData("cluster create 127.0.0.1:1 --replicas 1", "cluster create: a primary with 1 replica needs 2 nodes, 1 are named.")]
    [InlineData("assert put --subject a", "assert put: --predicate is missing: pass --subject, --predicate, --value and --confidence, or - with a JSON object on stdin. See `trefoil assert put --help`.")]
    [InlineData("assert put --subject a --predicate b --value c", "assert put: --confidence is missing: pass a number from 0 to 1. See `trefoil assert put --help`.")]
    [InlineData("assert put --subject a --predicate b --value c --confidence 1 --type Integer", "assert put: 'c' is not a valid Integer. See `trefoil assert put --help`.")]
    [InlineData("assert put --subject a --predicate b --value c --confidence 1 --type Colour", "assert put: --type must be one of Text, Number, Integer, Boolean, Reference, not 'Colour'. See `trefoil assert put --help`.")]
    [InlineData("assert put - --subject a", "assert put: use either - with a JSON object on stdin, or flags, but not both. See `trefoil assert put --help`.")]
    [InlineData("assert put --valid-to soon", "invalid time 'soon' for --valid-to: use ms since 1970, or a date like 2024-05-01 or 2024-05-01T12:00:00Z. See `trefoil assert put --help`.")]
    [InlineData("assert query --limit 0", "--limit must be a positive integer, not '0'. See `trefoil assert query --help`.")]
    [InlineData("assert get", "Required argument 'id' missing for command: 'get'. See `trefoil assert get --help`.")]
    [InlineData("assert watch --url ftp://a", "--url must be a URL such as http://127.0.0.1:18180, not 'ftp://a'. See `trefoil assert watch --help`.")]
    [InlineData("assert import /nowhere/claims", "assert import: /nowhere/claims cannot be read: Could not find a part of the path '/nowhere/claims'.")]
    [InlineData("assert qeury", "unknown command 'qeury'. Did you mean 'query'? See `trefoil assert --help`.")]
    [InlineData("ts config check /nowhere/cluster.toml", "ts config check: '/nowhere/cluster.toml' cannot be read: Could not find a part of the path '/nowhere/cluster.toml'.")]
    [InlineData("assert query --node a:1 --url http://a:2", "use --node or --url, not both.")]
    [InlineData("kv del a --nod b:1", "unknown option '--nod'. Did you mean '--node'? Put -- before a command that has such an argument. See `trefoil kv --help`.")]
    [InlineData("kv -p 7001 ping", "unknown option '-p'. Put -- before a command that has such an argument. See `trefoil kv --help`.")]
    [InlineData("bench --reads 101", "--reads must be a whole number from 0 to 100, not '101'. See `trefoil bench --help`.")]
    [InlineData("bench --duration 1 --requests 1", "bench: use --duration or --requests, not both.")]
    [InlineData("bench keys --url http://a:1", "bench: keys are reached through --node, not --url. Name the other models, or pass both options.")]
    [InlineData("bench keys --size 1000000 --pipeline 100", "bench: more than 256.0 MiB would be in flight. Lower --clients, --batch or --size.")]
    [InlineData("bench assertions -o json", "bench assertions: the benchmark's claims would stay under trefoil-bench/ until you erase them. Pass --yes to confirm.")]
    [InlineData("backup create", "Option '--to' is required. See `trefoil backup create --help`.")]
    [InlineData("backup create --to d --rate-limit fast", "--rate-limit must be a number of bytes per second, such as 50MB, not 'fast'. See `trefoil backup create --help`.")]
    [InlineData("backup check --from d --max-lag 5", "--max-lag must be a duration such as 90s, 5m, 12h or 7d, not '5'. See `trefoil backup check --help`.")]
    [InlineData("backup prune --from d", "backup prune: pass --keep, --keep-within or both. See `trefoil backup prune --help`.")]
    [InlineData("backup prune --from d --keep 0", "--keep must be a whole number from 1 to 1000000, not '0'. See `trefoil backup prune --help`.")]
    [InlineData("backup restore --from d --until 2026-01-31T12:00:00", "--until must be latest or an RFC 3339 time with a zone, such as 2026-01-31T12:00:00Z, not '2026-01-31T12:00:00'. See `trefoil backup restore --help`.")]
    [InlineData("backup drill --from d --until 2026-02-30T12:00:00Z", "--until must be latest or an RFC 3339 time with a zone, such as 2026-01-31T12:00:00Z, not '2026-02-30T12:00:00Z'. See `trefoil backup drill --help`.")]
    [InlineData("demo --nodes three", "Cannot parse argument 'three' for option '--nodes' as expected type 'System.Int32'. See `trefoil demo --help`.")]
    public async Task A_wrong_command_line_says_what_was_probably_meant(string line, string expected)
    {
        var (exitCode, output, error) = await RunAsync(line.Split(' '));

        Assert.Equal((2, "", $"trefoil: {expected}\n"), (exitCode, output, error));
    }

    // The library names the running program, which is the test runner here.
    private static string WithProgramName(string help) =>
        help.Replace($"Usage:\n  {System.CommandLine.RootCommand.ExecutableName}", "Usage:\n  trefoil", StringComparison.Ordinal);

    private static async Task<(int ExitCode, string Output, string Error)> RunAsync(string[] arguments)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        var exitCode = await CommandLine.RunAsync(arguments, output, error);
        return (exitCode, output.ToString(), error.ToString());
    }
}
