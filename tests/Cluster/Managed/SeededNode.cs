using System.Collections.Concurrent;
using System.Diagnostics;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Managed;

/// <summary>One process, reached through the stock command-line clients.</summary>
internal sealed class SeededNode(string directory, int port, string[] arguments) : IDisposable
{
    private readonly ConcurrentQueue<string?> _log = [];
    private int[] _ports = TakePorts();
    private Process? _process;

    public int Port => port;

    /// <summary>The executable of the next start.</summary>
    public string Program { get; set; } = Tool.Trefoil;

    /// <summary>Further flags of the next start.</summary>
    public string[] Flags { get; set; } = [];

    /// <summary>Further environment variables of the next start.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>For its further key members. The default ones would be ephemeral ports.</summary>
    public int[] MemberPorts { get; set; } = arguments.Contains("--shards") ? [Ports.Take(), Ports.Take()] : [];

    public string Api => $"http://127.0.0.1:{_ports[0]}";

    public string Influx => $"http://127.0.0.1:{_ports[1]}";

    public HostPort Rpc => new("127.0.0.1", _ports[2]);

    public int SwimPort => _ports[3];

    public int Pid => _process!.Id;

    public bool IsRunning => _process is not null;

    public string Log => string.Join('\n', _log);

    public string Address => $"127.0.0.1:{port}";

    public string Data => Path.Combine(directory, "data");

    public bool HasExited => _process is { HasExited: true };

    /// <summary>The next start uses new ports, except for RESP: as a pod has a new address and its old name.</summary>
    public void Move() => _ports = TakePorts();

    public void Start()
    {
        _log.Clear();
        _process = Tool.StartNode(Variables, Program,
        [
            .. arguments, .. Flags, "--data-dir", Data, "--resp-port", $"{port}", "--api-port", $"{_ports[0]}",
            "--line-protocol-port", $"{_ports[1]}", "--rpc-port", $"{_ports[2]}", "--swim-port", $"{_ports[3]}",
            .. MemberPorts.Length == 0 ? [] : new[] { "--member-ports", string.Join(',', MemberPorts) },
        ]);
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public Task LogsAsync(string text) => Eventually.See(
        $"the log of {port}", text, () => Task.FromResult(Log), log => log.Contains(text, StringComparison.Ordinal),
        SeededNodes.Deadline);

    public Task TerminateAsync() => Tool.SignalAsync(_process!.Id, "-TERM");

    public Task SignalAsync(string signal) => Tool.SignalAsync(_process!.Id, signal);

    public async Task StopAsync()
    {
        await TerminateAsync();
        await _process!.WaitForExitAsync().WaitAsync(SeededNodes.Deadline);
        Assert.True(_process.ExitCode == 0, $"{port} stopped with exit code {_process.ExitCode}: {Log}");
        Dispose();
    }

    /// <summary>SIGKILL, then the disk is deleted.</summary>
    public void Destroy()
    {
        Dispose();
        Directory.Delete(Data, recursive: true);
    }

    public async Task<string> RedisAsync(params string[] command) =>
        (await Tool.RedisCliAsync(port, ["-c", .. command])).Output.Trim();

    public Task<ToolResult> InfluxAsync(string statement) => Tool.RunAsync(
        "influx", "-host", "127.0.0.1", "-port", $"{_ports[1]}", "-database", "d", "-format", "csv",
        "-execute", statement);

    /// <summary>Posts a claim about a subject and returns the HTTP status.</summary>
    public Task<string> ClaimAsync(string subject, string query = "") => StatusAsync(
        $"{Api}/v1/assertions{query}",
        "-d", $$"""{"subject":"{{subject}}","predicate":"is","object":{"Text":"here"},"confidence":0.9}""");

    public static async Task<string> StatusAsync(params string[] request) =>
        (await CurlAsync(["-o", "/dev/null", "-w", "%{http_code}", .. request])).Output;

    public static Task<ToolResult> CurlAsync(params string[] request) =>
        Tool.RunAsync("curl", ["-s", "--noproxy", "*", "-m", "30", .. request]);

    public async Task<Topology> TopologyAsync()
    {
        await using var connection = await ConnectLocalAsync();
        var reply = await connection.SendAsync("TREFOIL.TOPOLOGY", "0");
        return Topology.TryDecode(reply.Bytes.GetValueOrDefault().Span, out var topology) ? topology : Topology.Empty;
    }

    /// <summary>An application's connection, which a standalone cluster relays to its primary.</summary>
    public async Task<RespConnection> ConnectAsync()
    {
        var (connection, failure) = await RespConnection.ConnectAsync(
            new HostPort("127.0.0.1", port), SeededNodes.Deadline, TimeProvider.System, CancellationToken.None);
        Assert.True(connection is not null, failure);
        return connection;
    }

    /// <summary>An operator's connection, which stays on this node.</summary>
    public async Task<RespConnection> ConnectLocalAsync()
    {
        var connection = await ConnectAsync();
        await connection.SendAsync("TREFOIL.LOCAL");
        return connection;
    }

    public void Dispose()
    {
        if (_process is { } process)
        {
            _process = null;
            process.Kill();
            process.WaitForExit();
            process.Dispose();
            File.AppendAllText(Path.Combine(Directory.CreateDirectory(directory).FullName, "log"), Log);
        }
    }

    private static int[] TakePorts() => [.. Enumerable.Range(0, 4).Select(_ => Ports.Take())];
}
