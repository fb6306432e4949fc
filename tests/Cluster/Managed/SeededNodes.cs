using System.Globalization;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Managed;

/// <summary>Processes that share one seed list and otherwise run at their defaults.</summary>
internal sealed class SeededNodes : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public SeededNodes(string verb, int count, int seeds, params string[] flags)
    {
        int[] ports = [.. Enumerable.Range(0, count).Select(_ => Ports.Take())];
        var list = string.Join(',', ports.Take(seeds).Select(port => $"127.0.0.1:{port}"));
        string[] arguments = [verb, .. flags, .. seeds > 0 ? ["--seeds", list] : Array.Empty<string>()];
        All = [.. ports.Select((port, i) => new SeededNode(Path.Combine(_directory, $"node-{i + 1}"), port, arguments))];
    }

    public List<SeededNode> All { get; }

    public SeededNode this[int index] => All[index];

    public static Task StartAsync(params IEnumerable<SeededNode> nodes) => Task.WhenAll(nodes.Select(node =>
    {
        node.Start();
        return node.LogsAsync("ready:");
    }));

    /// <summary>Waits for so many shards with slots and three live copies; returns each with its primary first.</summary>
    public async Task<List<List<SeededNode>>> ShardsAsync(int count)
    {
        List<List<SeededNode>> shards = [];
        await Eventually.Equals("placement", string.Join(' ', Enumerable.Repeat($"3x{16384 / count}", count)), async () =>
        {
            var topology = await All.First(node => node.IsRunning).TopologyAsync();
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
        KeptLogs.Keep(_directory);
        Directory.Delete(_directory, recursive: true);
    }
}
