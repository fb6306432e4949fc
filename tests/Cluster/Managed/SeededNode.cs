using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Managed;

/// <summary>One process, reached through the stock command-line clients.</summary>
internal sealed class SeededNode(string directory, int port, string[] arguments) : IDisposable
{
    private int[] _ports = TakePorts();
    private ChildProcess? _process;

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

    public int Pid => _process!.Pid;

    public bool IsRunning { get; private set; }

    public string Log => _process?.Log ?? "";

    public NodeProbe Probe => new(new("127.0.0.1", port), [.. arguments, .. Flags]);

    public string Address => $"127.0.0.1:{port}";

    public string Data => Path.Combine(directory, "data");

    public bool HasExited => IsRunning && _process!.HasExited;

    /// <summary>The next start uses new ports, except for RESP: as a pod has a new address and its old name.</summary>
    public void Move() => _ports = TakePorts();

    public void Start()
    {
        _process = new(Tool.StartNode(Variables, Program,
        [
            .. PatientTimings.ForNode([.. arguments, .. Flags]),
            "--data-dir", Data, "--resp-port", $"{port}", "--api-port", $"{_ports[0]}",
            "--line-protocol-port", $"{_ports[1]}", "--rpc-port", $"{_ports[2]}", "--swim-port", $"{_ports[3]}",
            .. MemberPorts.Length == 0 ? [] : new[] { "--member-ports", string.Join(',', MemberPorts) },
        ]));
        IsRunning = true;
    }

    public Task LogsAsync(string text) => _process!.LogsAsync(text);

    public Task TerminateAsync() => SignalAsync("-TERM");

    public Task SignalAsync(string signal) => _process!.SignalAsync(signal);

    public async Task StopAsync()
    {
        (await _process!.TerminateAsync()).Ok();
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
        if (IsRunning)
        {
            IsRunning = false;
            _process!.Dispose();
            File.AppendAllText(Path.Combine(Directory.CreateDirectory(directory).FullName, "log"), Log + '\n');
        }
    }

    private static int[] TakePorts() => [.. Enumerable.Range(0, 4).Select(_ => Ports.Take())];
}
