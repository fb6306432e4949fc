using System.Globalization;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>One <c>trefoil serve</c> process by a static map, on a directory that outlives it. It owns all slots, unless it is a member of a larger one.</summary>
internal sealed class ServedNode : TestCluster, IDisposable
{
    private const string Ready = "ready:";

    private readonly string[] _options;
    private readonly int _port;
    private ChildProcess? _process;

    private ServedNode(int port, Func<string, string[]> optionsIn) : base(1)
    {
        _port = port;
        _options = WithApiPort(["serve", "--data-dir", DataDirectory, "--enable-debug-command", "true", .. optionsIn(Directory)]);
    }

    public int Port => _port;

    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>Where assertions are served, if the options name it.</summary>
    public int ApiPort => int.Parse(_options[Array.IndexOf(_options, "--api-port") + 1], CultureInfo.InvariantCulture);

    public string DataDirectory => Path.Combine(Directory, "data");

    /// <summary>What the process has logged since it started.</summary>
    public IEnumerable<string> Log => _process?.Lines ?? [];

    /// <summary>What the process has logged since it began to serve.</summary>
    public string RestOfLog =>
        string.Join('\n', Log.SkipWhile(line => !line.Contains(Ready, StringComparison.Ordinal)).Skip(1));

    protected override IEnumerable<NodeProbe> Probes => [new(new("127.0.0.1", _port), _options)];

    public static ServedNode Create(params string[] options)
    {
        // The tests are of keys unless they say otherwise, and the ports of the others would be the same for all.
        var others = ((string[])["--assertions", "--timeseries"]).Except(options).SelectMany(flag => new[] { flag, "false" });
        var port = Ports.Take();
        return new(port, directory =>
            ["--cluster-file", WriteMap(directory), "--resp-port", $"{port}", "--rpc-port", $"{Ports.Take()}", .. options, .. others]);
    }

    /// <summary>One of the nodes of a cluster file, which says where it listens.</summary>
    public static ServedNode Member(string clusterFile, string name, int port, params string[] options) =>
        new(port, _ => ["--cluster-file", clusterFile, "--node-id", name, .. options]);

    /// <summary>One that joins the cluster of another.</summary>
    public static ServedNode Joining(int seed, params string[] options) => Alone(["--seeds", $"127.0.0.1:{seed}", .. options]);

    /// <summary>One with a control plane, which founds its own cluster unless the options name seeds.</summary>
    public static ServedNode Alone(params string[] options)
    {
        var port = Ports.Take();
        return new(port, _ =>
        [
            "--swim-profile", "local", "--resp-port", $"{port}",
            "--rpc-port", $"{Ports.Take()}", "--swim-port", $"{Ports.Take()}", .. options,
        ]);
    }

    /// <summary>Starts the process and returns when it serves.</summary>
    public async Task StartAsync()
    {
        if (await TryStartAsync() is { } said)
        {
            Assert.Fail($"the node did not start:\n{said}");
        }
    }

    /// <summary>Starts the process and returns null when it serves, or what it said if it ended instead.</summary>
    public async Task<string?> TryStartAsync()
    {
        var process = Start();
        return await process.TryLogsAsync(Ready) ? null : process.Log;
    }

    /// <summary>Starts the process and kills it with the first line that it logs: while it recovers.</summary>
    public async Task StartAndKillAsync()
    {
        await Start().FirstLine;
        await KillAsync();
    }

    /// <summary>Starts the process and sends SIGTERM with the first line that it logs; returns its exit code.</summary>
    public async Task<int> StartAndStopAsync()
    {
        await Start().FirstLine;
        return (await _process!.TerminateAsync()).ExitCode;
    }

    /// <summary>Starts a node that is expected to refuse; returns its exit code and everything it said.</summary>
    public async Task<(int Code, string Said)> StartRefusedAsync()
    {
        var ended = await Tool.TrefoilAsync(_options);
        return (ended.ExitCode, ended.Output + ended.Error);
    }

    /// <summary>SIGKILL, now; returns when the process is gone.</summary>
    public Task KillAsync()
    {
        _process!.Kill();
        return Task.CompletedTask;
    }

    /// <summary>SIGTERM: a clean stop.</summary>
    public async Task StopAsync() => (await _process!.TerminateAsync()).Ok();

    /// <summary>Returns when the process has ended by itself: its exit code.</summary>
    public async Task<int> EndedAsync() => (await _process!.EndAsync()).ExitCode;

    public void Dispose()
    {
        _process?.Dispose();
        File.WriteAllLines(Path.Combine(System.IO.Directory.CreateDirectory(NodeDirectory(1)).FullName, "log"), Log);
        Remove();
    }

    private ChildProcess Start()
    {
        _process?.Dispose();
        return _process = new(Tool.StartNode(Variables, Tool.Trefoil, _options));
    }

    private static string WriteMap(string directory)
    {
        var path = Path.Combine(directory, "cluster.toml");
        File.WriteAllText(path, """
            node_id = "one"

            [[nodes]]
            id = "one"
            address = "127.0.0.1:8086"
            shards = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15]
            """);
        return path;
    }

    /// <summary>A node without assertions opens its API port too, and must leave the default one to others.</summary>
    private static string[] WithApiPort(string[] options) =>
        options.Contains("--api-port") || !options.Zip(options.Skip(1)).Contains(("--assertions", "false"))
            ? options
            : [.. options, "--api-port", $"{Ports.Take()}"];
}
