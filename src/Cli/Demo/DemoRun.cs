using System.Globalization;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Client;

namespace Trefoil.Cli.Demo;

/// <summary>The demo's lifecycle: start, load, show, check or follow, stop.</summary>
internal static class DemoRun
{
    public static async Task<CliFailure?> RunAsync(
        int nodes, bool isSharded, bool check, TextWriter output, TimeProvider time, CancellationToken cancellation)
    {
        if (nodes is < 1 or > NodePorts.MostNodes)
        {
            return CliFailure.Usage($"--nodes {nodes}: give 1 to {NodePorts.MostNodes}.");
        }

        var path = System.IO.Directory.CreateTempSubdirectory("trefoil-demo-").FullName;
        var (directory, failure) = DemoCluster.Create(path, nodes, time, isSharded: isSharded);
        if (directory is null)
        {
            return failure;
        }

        var cluster = new LocalCluster(directory, attached: true, time);
        try
        {
            failure = await StartAsync(cluster, directory, output, cancellation)
                ?? await ShowAsync(cluster, isSharded, check, output, time, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            output.WriteLine("stopping");
        }
        finally
        {
            await cluster.StopAsync(cluster.Nodes, CancellationToken.None);
        }

        if (failure is not null)
        {
            return failure with { Message = $"{failure.Message}\nThe nodes' files are kept in {path}." };
        }

        System.IO.Directory.Delete(path, recursive: true);
        return null;
    }

    private static async Task<CliFailure?> StartAsync(LocalCluster cluster, LocalDirectory directory, TextWriter output, CancellationToken cancellation)
    {
        var ports = directory.BasePort == NodePorts.Defaults
            ? "on the default ports"
            : "on other ports, since a default port is in use";
        output.WriteLine($"starting {cluster.Nodes.Count} nodes in {directory.Path}, {ports}");
        return await cluster.StartAsync(cluster.Nodes, cancellation);
    }

    private static async Task<CliFailure?> ShowAsync(
        LocalCluster cluster, bool isSharded, bool check, TextWriter output, TimeProvider time,
        CancellationToken cancellation)
    {
        var (ports, now) = (cluster.Nodes[0].Ports, time.GetUtcNow());
        var seeds = cluster.Nodes.Select(LocalCluster.RespOf).ToList();
        await using var client = new ClusterClient(seeds, LocalCluster.ClientOptions, time);
        var unready = isSharded
            ? await RetryAsync(() => DemoCluster.UnshardedAsync(cluster, client, cancellation))
            : await cluster.ReadyAsync(DemoCluster.Missing, cancellation);
        if ((unready ?? await RetryAsync(() => SampleData.LoadAsync(client, cancellation))) is { } refused)
        {
            return refused;
        }

        output.WriteLine($"loaded {SampleData.Keys.Count()} sample keys");
        var failure = await RetryAsync(() => SampleClaims.ShowAsync(ports.Api, output, time, cancellation))
            ?? await RetryAsync(() => SamplePoints.ShowAsync(ports.LineProtocol, now, output, time, cancellation));
        if (failure is not null)
        {
            return failure;
        }

        await PrintEndpointsAsync(cluster, output);
        if (check)
        {
            return await new SelfTest(cluster, client, output, time, cancellation).RunAsync(isSharded);
        }

        await PrintCommandsAsync(ports, isSharded, output);
        using var following = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var load = new DemoLoad(cluster, client, time, following.Token).RunAsync();
        try
        {
            await ClusterWatch.FollowAsync(cluster, output, time, cancellation);
        }
        finally
        {
            await following.CancelAsync();
            await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;

        Task<CliFailure?> RetryAsync(Func<Task<CliFailure?>> load) => Timeouts.RetryAsync(load, time, cancellation);
    }

    private static async Task PrintEndpointsAsync(LocalCluster cluster, TextWriter output)
    {
        var rows = cluster.Nodes.Select(n => new[]
        {
            Text(n.Index), Text(n.RunningPid ?? 0), LocalCluster.RespOf(n).ToString(), Text(n.Ports.Api), Text(n.Ports.LineProtocol), n.Log,
        });
        await output.WriteLineAsync();
        await output.WriteAsync(TextTable.Format(["NODE", "PID", "RESP", "HTTP", "INFLUX", "LOG"], [.. rows]));
    }

    private static async Task PrintCommandsAsync(NodePorts ports, bool isSharded, TextWriter output)
    {
        var port = ports.Resp;
        await output.WriteLineAsync();
        await output.WriteLineAsync($"dashboard: http://127.0.0.1:{ports.Api}/ui");
        await output.WriteLineAsync();
        await output.WriteLineAsync("try, in another terminal:");
        await output.WriteLineAsync($"  redis-cli -p {port}{(isSharded ? " -c" : "")} hgetall user:1");
        await output.WriteLineAsync(isSharded
            ? $"  redis-cli --cluster check 127.0.0.1:{port}"
            : $"  redis-cli -p {ports.Sentinel} sentinel get-master-addr-by-name mymaster");
        await output.WriteLineAsync(
            $"  redis-benchmark -p {port}{(isSharded ? " --cluster" : "")} -t set,get -n 100000 -q");
        await output.WriteLineAsync($"  ./trefoil cluster status --node 127.0.0.1:{port}");
        await output.WriteLineAsync($"  ./trefoil assert explain --subject drug/aspirin --lens authority --url http://127.0.0.1:{ports.Api}");
        await output.WriteLineAsync($"  ./trefoil ts query \"SELECT max(humidity) FROM greenhouse GROUP BY house\" --db {SamplePoints.Database} --url http://127.0.0.1:{ports.LineProtocol}");
        await output.WriteLineAsync();
        if (!isSharded)
        {
            await output.WriteLineAsync("to make every node a primary, run the demo with --shards auto.");
        }

        await output.WriteLineAsync("following the cluster; kill a node by its pid to see a failover. Ctrl-C stops everything.");
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
