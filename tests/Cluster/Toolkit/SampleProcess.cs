using System.Collections.Concurrent;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Toolkit;

/// <summary>One process of a sample. It has the ports of gossip, Raft and HTTP, in this order.</summary>
internal sealed class SampleProcess(string[] command, int port, string[] arguments) : IDisposable
{
    private readonly ConcurrentQueue<ChildProcess> _runs = [];

    public string[] Command { get; set; } = command;

    public int Port => port;

    public string Url => $"http://127.0.0.1:{port + 2}";

    public int Pid => _runs.Last().Pid;

    /// <summary>Of all its runs.</summary>
    public IEnumerable<string> Lines => _runs.SelectMany(run => run.Lines);

    /// <summary>Three processes with each other as seeds. Those with a folder get a data directory in it.</summary>
    public static List<SampleProcess> Three(string[] command, string? folder) => Many(3, command, folder);

    public static List<SampleProcess> Many(int count, string[] command, string? folder)
    {
        int[] ports = [.. Enumerable.Range(0, count).Select(_ => Ports.Take(3))];
        var seeds = $"--Cluster:Seeds={string.Join(',', ports.Select(port => $"127.0.0.1:{port}"))}";
        var timings = PatientTimings.ForToolkit("--Cluster:");
        return [.. ports.Select(port => new SampleProcess(
            command, port, folder is null ? [seeds] : [seeds, $"--Cluster:DataDir={folder}/{port}", .. timings]))];
    }

    public void Start() => _runs.Enqueue(new(Tool.StartServer(
        Command[0],
        [.. Command[1..], $"--Cluster:Port={port}", $"--urls={Url}", "--Logging:LogLevel:Microsoft=None", .. arguments])));

    public Task PrintsAsync(string text) => _runs.Last().LogsAsync(text);

    public async Task<int> StopAsync() => (await _runs.Last().TerminateAsync()).ExitCode;

    /// <summary>SIGKILL.</summary>
    public void Dispose() => _runs.LastOrDefault()?.Dispose();
}
