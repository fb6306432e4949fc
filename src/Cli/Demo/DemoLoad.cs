using Trefoil.Cli.Assert;
using Trefoil.Cli.Local;
using Trefoil.Cli.TimeSeries;
using Trefoil.Client;
using Trefoil.Primitives;

namespace Trefoil.Cli.Demo;

/// <summary>A few requests a second to each model, so that the dashboard's charts have something to show.</summary>
/// <remarks>It changes one counter and nothing else. Failures are ignored: people kill the demo's nodes.</remarks>
internal sealed class DemoLoad(LocalCluster cluster, ClusterClient keys, TimeProvider time, CancellationToken cancellation)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync() => Task.WhenAll(
    [
        RepeatAsync(most: 12, async round =>
        {
            await SendAsync(new("INCR", "demo:requests"));
            await SendAsync(new("HGETALL", $"user:{1 + (round % 100)}"));
        }),
        .. cluster.Nodes.Take(3).Select(node => AskAsync(node.Ports)),
    ]);

    private async Task AskAsync(NodePorts ports)
    {
        const string Query = "SELECT max(humidity) FROM greenhouse";
        using var claims = new AssertClient(new Uri($"http://{LocalCluster.Host}:{ports.Api}"), time);
        using var points = new TsClient(new Uri($"http://{LocalCluster.Host}:{ports.LineProtocol}"), time);
        await Task.WhenAll(
            RepeatAsync(most: 3, _ => claims.AskAsync("/v1/query?subject=drug/aspirin", null, cancellation)),
            RepeatAsync(most: 1, _ => points.QueryAsync(Query, SamplePoints.Database, cancellation)));
    }

    private async Task SendAsync(RespCommand command) =>
        await keys.SendAsync(HashSlot.Of(command.Arguments[1].Span), command, cancellation);

    /// <summary>Up to <paramref name="most"/> rounds a step, in a slow wave.</summary>
    private async Task RepeatAsync(int most, Func<long, Task> send)
    {
        using var timer = new PeriodicTimer(Step, time);
        for (long step = 0, round = 0; await timer.WaitForNextTickAsync(cancellation); step++)
        {
            for (var left = most * (0.7 + (0.3 * Math.Sin((step / 20.0) + most))); left > 0; left--)
            {
                await send(round++);
            }
        }
    }
}
