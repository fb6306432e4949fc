using System.Globalization;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Managed;

/// <summary>Processes that share one seed list and otherwise have the defaults of the test's lane.</summary>
internal sealed class SeededNodes : TestCluster, IDisposable
{
    public static readonly TimeSpan Deadline = DefaultDeadline;

    public SeededNodes(string verb, int count, int seeds, params string[] flags) : base(count)
    {
        int[] ports = [.. Enumerable.Range(0, count).Select(_ => Ports.Take())];
        var list = string.Join(',', ports.Take(seeds).Select(port => $"127.0.0.1:{port}"));
        string[] arguments = [verb, .. flags, .. seeds > 0 ? ["--seeds", list] : Array.Empty<string>()];
        All = [.. ports.Select((port, i) => new SeededNode(NodeDirectory(i + 1), port, arguments))];
    }

    public List<SeededNode> All { get; }

    protected override IEnumerable<NodeProbe> Probes => All.Where(node => node.IsRunning).Select(node => node.Probe);

    public SeededNode this[int index] => All[index];

    public static Task StartAsync(params IEnumerable<SeededNode> nodes) => Task.WhenAll(nodes.Select(node =>
    {
        node.Start();
        return node.LogsAsync("ready:");
    }));

    /// <summary>Waits for a settled cluster whose members all run, so that no copy is on a stopped node.</summary>
    public Task AwaitCopiesAsync() => Eventually.See(
        "the members", "only running nodes", () => SettledAsync(),
        topology => topology.Machines.Count == All.Count(node => node.IsRunning), Deadline);

    /// <summary>Waits for a settled cluster of so many equal shards; returns each with its primary first.</summary>
    public async Task<List<List<SeededNode>>> ShardsAsync(int count)
    {
        List<List<SeededNode>> shards = [];
        await Eventually.Equals("placement", string.Join(' ', Enumerable.Repeat($"3x{16384 / count}", count)), async () =>
        {
            var topology = await SettledAsync();
            var owners = topology.Shards.Where(shard => topology.SlotCountOf(shard.Primary) > 0).ToList();
            shards = owners.ConvertAll(shard => shard.ReplicaSet.OrderBy(id => id != shard.Primary)
                .Select(id => All.Single(node => node.Port == topology.Find(id)!.Endpoints.RespPort))
                .Where(node => node.IsRunning).ToList());
            return string.Join(' ', owners.Select((shard, i) =>
                string.Create(CultureInfo.InvariantCulture, $"{shards[i].Count}x{topology.SlotCountOf(shard.Primary)}")));
        }, Deadline);
        return shards;
    }

    public void Dispose()
    {
        All.ForEach(node => node.Dispose());
        Remove();
    }
}
