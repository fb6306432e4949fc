using System.Globalization;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>A cluster made by <c>trefoil local up</c> in a directory of its own; gone, processes and files, when disposed.</summary>
internal sealed class LocalCluster : TestCluster, IAsyncDisposable
{
    private readonly int _nodes;

    private LocalCluster(int nodes) : base(nodes)
    {
        _nodes = nodes;
        BasePort = Ports.TakeBase(nodes);
    }

    public int BasePort { get; }

    public IEnumerable<int> Indexes => Enumerable.Range(1, _nodes);

    protected override IEnumerable<NodeProbe> Probes =>
        Indexes.Where(IsRunning).Select(node => new NodeProbe(new("127.0.0.1", Resp(node))));

    /// <summary>Nodes that serve only keys, which halves their start-up. Soak and benchmarks run all models.</summary>
    public static Task<LocalCluster> UpAsync(int nodes, params string[] more) =>
        Soak.IsOn || TestContext.Current.TestCase is { Explicit: true }
            ? WithAllModelsAsync(nodes, more)
            : WithAllModelsAsync(nodes, ["--set", "assertions=false", "--set", "timeseries=false", .. more]);

    /// <summary>Returns a settled cluster, or with <c>--alone</c> nodes that have not met.</summary>
    /// <remarks>It allows DEBUG. Without <c>--replicas</c>, each node is the primary of a shard.</remarks>
    public static Task<LocalCluster> WithAllModelsAsync(int nodes, params string[] more) => StartAsync(
        nodes, ["--set", "enable_debug_command=true", .. more.Contains("--replicas") ? more : [.. more, "--replicas", "0"]],
        settles: !more.Contains("--alone"));

    /// <summary>Returns as soon as <c>local up</c> does, for the tests of that verb.</summary>
    public static Task<LocalCluster> UnsettledAsync(int nodes, params string[] more) =>
        StartAsync(nodes, more, settles: false);

    public int Resp(int node) => BasePort + node;

    public int Rpc(int node) => BasePort + 300 + node;

    public int Swim(int node) => BasePort + 400 + node;

    public int Pid(int node) =>
        int.Parse(File.ReadAllText(Path.Combine(NodeDirectory(node), "pid")), NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture);

    public Task<ToolResult> LocalAsync(string verb, params string[] arguments) =>
        Tool.TrefoilAsync(["local", verb, .. arguments, "--dir", Directory]);

    public async Task KillAsync(int node) => (await LocalAsync("kill", $"{node}")).Ok();

    /// <summary>Signals all before it waits for any, so that the cluster cannot fail over in between.</summary>
    public Task KillTogetherAsync(IEnumerable<int> nodes)
    {
        var processes = nodes.Select(node => System.Diagnostics.Process.GetProcessById(Pid(node))).ToList();
        processes.ForEach(process => process.Kill());
        return Task.WhenAll(processes.Select(async process =>
        {
            using (process)
            {
                await process.WaitForExitAsync();
            }
        }));
    }

    public async Task RestartAsync(int node) => (await LocalAsync("restart", $"{node}")).Ok();

    /// <summary>What redis-cli prints for one command to one node, without the last line break.</summary>
    public Task<string> CallAsync(int node, params string[] command) => RespCall.RunAsync(Resp(node), command);

    /// <summary>A field of CLUSTER INFO or of an INFO section; empty if it is absent or the node does not answer.</summary>
    public async Task<string> FieldAsync(int node, string field, params string[] command)
    {
        var lines = (await CallAsync(node, command)).Split('\n', StringSplitOptions.TrimEntries);
        return lines.FirstOrDefault(l => l.StartsWith(field + ":", StringComparison.Ordinal))?[(field.Length + 1)..] ?? "";
    }

    public Task<string> RaftAsync(int node, string field) => FieldAsync(node, field, "INFO", "raft");

    /// <summary>Returns once every node shows so many slots with an owner: an OK says that of one node only.</summary>
    public Task SlotsAssignedAsync(int count) => Task.WhenAll(Indexes.Select(node => Eventually.Equals(
        $"node {node} counts the assigned slots", $"{count}", () => FieldAsync(node, "cluster_slots_assigned", "cluster", "info"), TimeSpan.FromSeconds(20))));

    /// <summary>Resident memory in bytes.</summary>
    public long MemoryOf(int node)
    {
        var line = File.ReadLines($"/proc/{Pid(node)}/status").First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal));
        return 1024 * long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
    }

    public bool IsRunning(int node)
    {
        try
        {
            return File.ReadAllText($"/proc/{Pid(node)}/cmdline").Contains(NodeDirectory(node) + "/", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // An orderly stop would hand over every role first. By recorded pid, and only if it still is our server.
        var running = Indexes.Where(IsRunning).ToList();
        running.ForEach(node => Kill(Pid(node)));
        await Eventually.See(
            "after SIGKILL", "no node", () => Task.FromResult(running.Count(IsRunning)), left => left == 0, DefaultDeadline);
        Remove();
    }

    private static async Task<LocalCluster> StartAsync(int nodes, string[] more, bool settles)
    {
        var cluster = new LocalCluster(nodes);
        try
        {
            string[] flags = ["--nodes", $"{nodes}", "--base-port", $"{cluster.BasePort}", .. more];
            (await cluster.LocalAsync("up", PatientTimings.ForLocalCluster(flags))).Ok();
            if (settles)
            {
                await cluster.SettledAsync();
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static void Kill(int pid)
    {
        try
        {
            using var process = System.Diagnostics.Process.GetProcessById(pid);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // It was stopping already, and has ended.
        }
    }
}
