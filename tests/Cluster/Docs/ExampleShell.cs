using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Docs;

/// <summary>Runs examples in one bash in an empty directory, with the documented ports mapped to free ones.</summary>
internal sealed partial class ExampleShell : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly Dictionary<string, int> _ports =
        new[] { "6379", "8086", "18180", "18182", "18183" }.ToDictionary(port => port, _ => Ports.Take());

    /// <summary>Describes the first example that failed or printed something else; null if there is none.</summary>
    public async Task<string?> FirstFailureAsync(IReadOnlyList<Example> examples)
    {
        using var nodes = NodeLimitAttribute.Take(3);
        WriteWrappers();
        var steps = examples.Select((example, i) => $"{{ {MapPorts(example.Command)}\n}} >{i}.out 2>{i}.err || exit\n: >{i}.ok");
        await File.WriteAllTextAsync(PathOf("examples.sh"), $"""
            cd '{_directory}' || exit
            export PATH="$PWD/bin:$PATH" no_proxy='*'
            trap 'kill -9 $(jobs -p); wait' EXIT
            {string.Join('\n', steps)}
            """);
        var ending = "failed";
        try
        {
            await Tool.RunLongAsync("bash", PathOf("examples.sh"));
        }
        catch (TimeoutException)
        {
            ending = "timed out";
        }

        foreach (var (i, example) in examples.Index())
        {
            var output = await File.ReadAllTextAsync(PathOf($"{i}.out"));
            var succeeded = File.Exists(PathOf($"{i}.ok"));
            if (!succeeded || !(example with { Shown = MapPorts(example.Shown) }).Matches(output))
            {
                var logs = Directory.GetFiles(_directory, "*.log").Select(File.ReadAllText);
                return $"$ {example.Command}\n{(succeeded ? "printed" : ending)}: {output}\nshown: {example.Shown}\n"
                    + $"stderr: {await File.ReadAllTextAsync(PathOf($"{i}.err"))}\n{string.Join('\n', logs)}";
            }
        }

        return null;
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>Replaces the programs' default ports. Each wrapper execs, so that a job's pid is the node's.</summary>
    private void WriteWrappers()
    {
        Directory.CreateDirectory(PathOf("bin"));

        // --no-raw prints what a terminal would show.
        Wrap("redis-cli", $"""exec redis-cli --no-raw -p {_ports["6379"]} "$@" """);
        Wrap("influx", $"""exec influx -host 127.0.0.1 -port {_ports["8086"]} "$@" """);
        Wrap("trefoil", $"""
            case "$*" in
                start*) set -- "$@" --resp-port {_ports["6379"]} --line-protocol-port {_ports["8086"]} \
                    --api-port {_ports["18180"]} --rpc-port {_ports["18182"]} --swim-port {_ports["18183"]} \
                    {string.Join(' ', PatientTimings.ForNode())} ;;
                'assert keygen'*) ;;
                assert*) set -- "$@" --url http://127.0.0.1:{_ports["18180"]} ;;
                'ts query'* | 'ts write'* | 'ts export'*) set -- "$@" --url http://127.0.0.1:{_ports["8086"]} ;;
                kv* | bench*) set -- "$@" --node 127.0.0.1:{_ports["6379"]} ;;
                cluster*--node* | user*--node* | cert* | backup*--node* | backup*--from*) ;;
                *) echo "the test cannot map the ports of: trefoil $*" >&2; exit 2 ;;
            esac
            exec '{Tool.Trefoil}' "$@"
            """);
    }

    private void Wrap(string program, string script) =>
        Executables.Install(PathOf($"bin/{program}"), $"#!/usr/bin/env bash\nPATH=${{PATH#*:}}\n{script}\n");

    private string MapPorts(string text) =>
        DocumentedPorts().Replace(text, match => $"{_ports[match.Value]}");

    private string PathOf(string name) => Path.Combine(_directory, name);

    [GeneratedRegex(@"(?<=:)(?:6379|8086|1818[023])\b")]
    private static partial Regex DocumentedPorts();
}
