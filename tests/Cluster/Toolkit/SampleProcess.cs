using System.Collections.Concurrent;
using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Toolkit;

/// <summary>One process of a sample. It has the ports of gossip, Raft and HTTP, in this order.</summary>
internal sealed class SampleProcess(string assembly, int port, string[] arguments) : IDisposable
{
    private Process? _process;

    public int Port => port;

    public string Url => $"http://127.0.0.1:{port + 2}";

    public int Pid => _process!.Id;

    /// <summary>Of all its runs.</summary>
    public ConcurrentQueue<string> Lines { get; } = [];

    /// <summary>Three processes with each other as seeds. Those with a folder get a data directory in it.</summary>
    public static List<SampleProcess> Three(string assembly, string? folder)
    {
        int[] ports = [Ports.Take(3), Ports.Take(3), Ports.Take(3)];
        var seeds = $"--Cluster:Seeds={string.Join(',', ports.Select(port => $"127.0.0.1:{port}"))}";
        return [.. ports.Select(port => new SampleProcess(
            assembly, port, folder is null ? [seeds] : [seeds, $"--Cluster:DataDir={folder}/{port}"]))];
    }

    public void Start()
    {
        _process = Tool.Start(
            "dotnet",
            [assembly, $"--Cluster:Port={port}", $"--urls={Url}", "--Logging:LogLevel:Microsoft=None", .. arguments]);
        _process.OutputDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public Task PrintsAsync(string text) => Eventually.See(
        $"the output of {port}", text, () => Task.FromResult(string.Join('\n', Lines)),
        output => output.Contains(text, StringComparison.Ordinal), SeededNodes.Deadline);

    public async Task<int> StopAsync()
    {
        await Tool.SignalAsync(Pid, "-TERM");
        await _process!.WaitForExitAsync().WaitAsync(SeededNodes.Deadline);
        return _process.ExitCode;
    }

    /// <summary>SIGKILL.</summary>
    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }
}
