using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>The processes of another product, with a directory each.</summary>
internal abstract class PeerProcesses : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly Dictionary<int, ChildProcess> _running = [];

    public virtual Task SignalAsync(int node, string signal) => _running[node].SignalAsync(signal);

    public virtual async Task ReapAsync(int node)
    {
        _running.Remove(node, out var process);
        await process!.EndAsync();
        process.Dispose();
    }

    public virtual void Dispose()
    {
        foreach (var process in _running.Values)
        {
            process.Dispose();
        }

        Directory.Delete(_root, recursive: true);
    }

    protected string DirectoryOf(int node) => Directory.CreateDirectory(Path.Combine(_root, $"{node}")).FullName;

    /// <summary>Starts a node unless it runs.</summary>
    protected void Ensure(int node, string program, Func<string[]> arguments)
    {
        if (!_running.ContainsKey(node))
        {
            _running[node] = ChildProcess.Start(program, arguments());
        }
    }
}
