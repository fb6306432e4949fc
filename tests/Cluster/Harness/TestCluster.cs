using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>Nodes that a test runs as processes. Each subclass is one way to start them.</summary>
/// <remarks>Creating one waits for room in the node limit.</remarks>
internal abstract class TestCluster(int nodes)
{
    public static readonly TimeSpan DefaultDeadline = TimeSpan.FromSeconds(60);

    private const int LogLinesOnFailure = 60;

    private readonly IDisposable _grant = NodeLimitAttribute.Take(nodes);

    /// <summary>A temporary directory that holds the files of all nodes.</summary>
    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    /// <summary>How to reach each node that is running.</summary>
    protected abstract IEnumerable<NodeProbe> Probes { get; }

    /// <summary>The directory of a node, counted from 1. Its output belongs in the file <c>log</c> there.</summary>
    public string NodeDirectory(int node) => Path.Combine(Directory, $"node-{node}");

    /// <summary>Waits until the running nodes are <see cref="Settled"/>, and returns their topology.</summary>
    public async Task<Topology> SettledAsync(TimeSpan? deadline = null) => (await Eventually.See(
        "the cluster", "it to settle", () => Settled.InspectAsync([.. Probes]), seen => seen.Problem is null,
        deadline ?? DefaultDeadline)).Topology;

    /// <summary>Keeps the logs, deletes the files and makes room for other tests. The nodes must have ended.</summary>
    protected void Remove()
    {
        using var grant = _grant;
        KeepLogs();
        Eventually.Equals($"the removal of {Directory}", "", () => Task.FromResult(TryDelete()), DefaultDeadline)
            .GetAwaiter().GetResult();
    }

    /// <summary>Copies the logs to <c>artifacts/logs/TEST</c>. A failed test also prints their ends.</summary>
    private void KeepLogs()
    {
        var test = TestContext.Current.TestMethod?.MethodName ?? TestContext.Current.TestClass?.TestClassSimpleName;
        var kept = System.IO.Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, $"../../../logs/{test}"));
        foreach (var node in Enumerable.Range(1, nodes))
        {
            var log = Path.Combine(NodeDirectory(node), "log");
            if (File.Exists(log))
            {
                File.Copy(log, Path.Combine(kept.FullName, $"node-{node}.log"), overwrite: true);
                var end = string.Join('\n', File.ReadLines(log).TakeLast(LogLinesOnFailure));
                TestContext.Current.TestOutputHelper?.WriteLine($"--- node {node}, last lines of its log\n{end}");
            }
        }
    }

    /// <summary>What went wrong, or nothing. A thread of a killed node may still be creating a file.</summary>
    private string TryDelete()
    {
        try
        {
            System.IO.Directory.Delete(Directory, recursive: true);
            return "";
        }
        catch (IOException error)
        {
            return error.Message;
        }
    }
}
