using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>Three machines, each with Valkey and a sentinel. As with Trefoil, a fault hits both.</summary>
internal sealed class ValkeyContender(int? downAfterMs) : PeerProcesses, IContender
{
    private readonly int[] _ports = [.. Enumerable.Range(0, 6).Select(_ => Ports.Take())];
    private int _primary;

    public string Name =>
        downAfterMs is null ? "Valkey with Sentinel" : $"Valkey with Sentinel, down after {downAfterMs} ms";

    public int[] Sentinels => _ports[3..];

    public async Task<int> SettleAsync()
    {
        _primary = Math.Max(0, Array.IndexOf(_ports, await LocateAsync()));
        for (var node = 0; node < 3; node++)
        {
            string[] role = node == _primary ? [] : ["--replicaof", "127.0.0.1", $"{_ports[_primary]}"];
            Ensure(node, "valkey-server", () =>
            [
                "--bind", "127.0.0.1", "--port", $"{_ports[node]}", "--dir", DirectoryOf(node),
                "--repl-diskless-sync-delay", "0", .. role,
            ]);
            Ensure(3 + node, "valkey-server", () => [Configure(3 + node), "--sentinel"]);
        }

        await Eventually.See(
            "the sentinels", "two replicas and each other", AreReadyAsync, are => are, SeededNodes.Deadline);
        return _primary;
    }

    public Pulse Write(int primary) => EagerWriter.Start("pulse", LocateAsync, EagerWriter.Impatience);

    public override Task SignalAsync(int node, string signal) =>
        Task.WhenAll(base.SignalAsync(node, signal), base.SignalAsync(3 + node, signal));

    public override Task ReapAsync(int node) => Task.WhenAll(base.ReapAsync(node), base.ReapAsync(3 + node));

    public Task HandOverAsync(int primary) => EagerWriter.AskAsync(_ports[3], "SENTINEL", "FAILOVER", "mymaster");

    public int PortOf(int node) => _ports[node];

    /// <summary>The primary's port as a sentinel of another machine names it; 0 if it does not answer.</summary>
    public async Task<int> LocateAsync() =>
        await EagerWriter.AskAsync(
            Sentinels[(_primary + 1) % 3], "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
            is { Items: [_, var port] }
            ? int.Parse(port.Text!, CultureInfo.InvariantCulture)
            : 0;

    private async Task<bool> AreReadyAsync()
    {
        _primary = Math.Max(0, Array.IndexOf(_ports, await LocateAsync()));
        var views = await Task.WhenAll(_ports[3..].Select(port => RespCall.RunAsync(port, "INFO", "sentinel")));
        var replicas = await Task.WhenAll(
            _ports[3..].Select(port => RespCall.RunAsync(port, "SENTINEL", "REPLICAS", "mymaster")));
        var primary = await RespCall.RunAsync(_ports[_primary], "INFO", "replication");
        return views.All(view => view.Contains(
            $"ok,address=127.0.0.1:{_ports[_primary]},slaves=2,sentinels=3", StringComparison.Ordinal))
            && replicas.All(list => list.Split("\nflags\nslave\n").Length == 3)
            && primary.Split("state=online").Length == 3;
    }

    private string Configure(int node)
    {
        var file = Path.Combine(DirectoryOf(node), "sentinel.conf");
        if (File.Exists(file))
        {
            return file; // It has the sentinel's id, and what it has learnt.
        }

        File.WriteAllText(file, $"bind 127.0.0.1\nport {_ports[node]}\ndir {DirectoryOf(node)}\n"
            + $"sentinel monitor mymaster 127.0.0.1 {_ports[0]} 2\n"
            + (downAfterMs is null ? "" : $"sentinel down-after-milliseconds mymaster {downAfterMs}\n"
                + "sentinel failover-timeout mymaster 3000\n"));
        return file;
    }
}
