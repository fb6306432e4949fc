using System.CommandLine;
using Trefoil.Cli;
using Trefoil.Cli.Keys;
using Trefoil.Cli.Output;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Docs;

/// <summary>The manual's commands that <see cref="ExampleTests"/> cannot run, since they name other machines.</summary>
public sealed class ShownCommandTests : IDisposable
{
    /// <summary>The addresses and files that the manual takes for granted. $0 is the program.</summary>
    private const string Preparation = """
        ip address add 10.0.0.1/24 dev lo
        ip address add 192.0.2.1/24 dev lo
        "$0" cert init 10.0.0.1,192.0.2.1
        mkdir -p etc/trefoil etc/redis var/tmp
        cp -r certs/10.0.0.1 etc/trefoil/certs
        cp certs/ca.crt .
        echo s3cret >etc/trefoil/password
        printf '%064d' 1 >backup.key
        printf '%064d' 2 >new.key
        echo 'appendonly yes' >etc/redis/redis.conf
        printf 'REDIS0009\xff\0\0\0\0\0\0\0\0' >dump.rdb
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    private static List<ShownCommand> Shown =>
    [
        .. Directory.GetFiles(ExampleTests.Manual, "*.md", SearchOption.AllDirectories)
            .Where(path => Directory.GetParent(path)!.Name is "docs" or "guides" or "operating")
            .Append("../README.md").SelectMany(path => ShownCommand.ReadAll(ExampleTests.Read(path))).Distinct(),
    ];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Every_command_has_only_verbs_options_and_values_that_the_parser_knows()
    {
        Assert.InRange(Shown.Count, 80, int.MaxValue);
        Assert.All(Shown, command => Assert.Empty(ParseErrors(command)));
    }

    [Theory]
    [InlineData("Run `trefoil cluster\nmend`.")]
    [InlineData("Run `trefoil cluster forget --quickly`.")]
    [InlineData("    trefoil cluster forget")]
    [InlineData("    kubectl exec pod -- trefoil start \\\n        --no-such-flag")]
    public void A_wrong_command_is_noticed(string page) =>
        Assert.NotEmpty(ParseErrors(Assert.Single(ShownCommand.ReadAll(page))));

    [Fact]
    [Interop]
    public async Task On_a_machine_alone_every_server_starts_and_every_client_gets_as_far_as_connecting()
    {
        await using var lab = await NetworkLab.CreateAsync(1);
        using var node = NodeLimitAttribute.Take(1);
        string[] enter =
        [
            "netns", "exec", lab.NameOf(0), "env", "-C", _directory, $"HOME={_directory}",
            "AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b", "AWS_ENDPOINT_URL=http://127.0.0.1:1",
        ];
        (await Tool.RunAsync("ip", [.. enter, "bash", "-ec", Preparation, Tool.Trefoil])).Ok();

        // The demo has tests of its own.
        var lines = Shown.Where(command => !command.IsInSentence).Select(command => command.Arguments)
            .Where(arguments => arguments[0] != "demo")
            .ToLookup(arguments => arguments[0] is "start" or "serve" or "gateway");
        var clients = await Task.WhenAll(
            lines[false].Select(arguments => Tool.RunAsync("ip", [.. enter, Tool.Trefoil, .. arguments])));
        Assert.All(clients, result => Assert.True(result.ExitCode is ExitCodes.Ok or ExitCodes.Unreachable, $"{result}"));

        Assert.NotEmpty(lines[true]);
        foreach (var arguments in lines[true])
        {
            var isOutOfReach = arguments.Contains("--seeds") && !arguments.Contains("--bind");
            Assert.False(isOutOfReach, $"it has seeds, but listens on loopback: {string.Join(' ', arguments)}");
            using var server = ChildProcess.Start("ip", [.. enter, Tool.Trefoil, .. arguments]);
            await server.LogsAsync(arguments[0] == "gateway" ? "Redis clients at" : "time series: HTTP");
            (await server.TerminateAsync()).Ok();
            (await Tool.RunAsync("ip", [.. enter, "rm", "-rf", "trefoil-data", "var/lib"])).Ok();
        }
    }

    private static IEnumerable<string> ParseErrors(ShownCommand command)
    {
        var root = CommandLine.Root();
        var arguments = command.Arguments is [KvCommand.Name, ..]
            ? KvCommand.SettleVerb(root.Subcommands.Single(verb => verb.Name == KvCommand.Name), command.Arguments)
            : command.Arguments;
        var parsed = root.Parse(arguments, new ParserConfiguration { EnablePosixBundling = false });

        // The parser takes an unknown option for an argument, where the verb has one.
        var unknown = parsed.CommandResult.Tokens.Select(token => token.Value).Where(word => word is ['-', '-', _, ..]);
        return parsed.Errors.Select(error => error.Message)
            .Where(error => !(command.IsInSentence && error.Contains("required", StringComparison.OrdinalIgnoreCase)))
            .Concat(unknown);
    }
}
