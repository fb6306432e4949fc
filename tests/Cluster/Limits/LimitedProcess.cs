using System.Globalization;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>A single node or a gateway, started under limits that a shell command sets.</summary>
internal sealed class LimitedProcess() : TestCluster(1), IDisposable
{
    public static readonly TimeSpan Deadline = DefaultDeadline;

    private ChildProcess? _process;

    public int RespPort { get; } = Ports.Take();

    public int ApiPort { get; } = Ports.Take();

    public int PointPort { get; } = Ports.Take();

    public int GatewayPort { get; } = Ports.Take();

    public static string[] KeysOnly { get; } = ["--assertions", "false", "--timeseries", "false"];

    /// <summary>Both output streams of the latest process.</summary>
    public string Log => _process?.Log ?? "";

    public int OpenDescriptors => System.IO.Directory.GetFileSystemEntries($"/proc/{_process!.Pid}/fd").Length;

    /// <summary>Resident memory that the kernel cannot reclaim, which is what gets a container killed.</summary>
    public long UnreclaimableKiB => File.ReadLines($"/proc/{_process!.Pid}/status").Select(line => line.Split(':', 'k'))
        .Where(line => line[0] is "RssAnon" or "RssShmem").Sum(line => long.Parse(line[1], CultureInfo.InvariantCulture));

    protected override IEnumerable<NodeProbe> Probes => [new(new("127.0.0.1", RespPort))];

    private int RpcPort { get; } = Ports.Take();

    private int SwimPort { get; } = Ports.Take();

    /// <summary>Returns null once the node serves keys, or its exit code.</summary>
    public Task<int?> StartNodeAsync(string limits, params string[] options) => StartAsync(
        limits,
        [
            "start", "--data-dir", Directory, "--api-port", $"{ApiPort}", "--line-protocol-port", $"{PointPort}",
            "--rpc-port", $"{RpcPort}", "--swim-port", $"{SwimPort}", .. PatientTimings.ForNode(options),
        ]);

    public Task<int?> StartGatewayAsync(string limits, LimitedProcess node, params string[] options) =>
        StartGatewayAsync(limits, node.RespPort, options);

    public Task<int?> StartGatewayAsync(string limits, int seedPort, params string[] options) =>
        StartAsync(limits, ["gateway", "--seeds", $"127.0.0.1:{seedPort}", .. options]);

    public Task<string> CallAsync(params string[] command) => RespCall.RunAsync(RespPort, command);

    public Task LogsAsync(string text) => _process!.LogsAsync(text);

    public Task SignalAsync(string signal) => _process!.SignalAsync(signal);

    public void Kill()
    {
        _process?.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine(Log);
    }

    public void Dispose()
    {
        Kill();
        Remove();
    }

    private async Task<int?> StartAsync(string limits, string[] arguments)
    {
        Kill();
        var process = _process = ChildProcess.Start(
            "bash",
            [
                "-c", $"ulimit -c 0; {limits}; exec \"$@\" 2>&1", "bash", Tool.Trefoil, .. arguments,
                "--resp-port", $"{RespPort}", "--gateway-port", $"{GatewayPort}",
            ]);
        await Eventually.See(
            "the start", "a served key", () => CallAsync("EXISTS", "nothing"),
            reply => reply == "0" || process.HasExited, Deadline);
        return process.HasExited ? (await process.EndAsync()).ExitCode : null;
    }
}
