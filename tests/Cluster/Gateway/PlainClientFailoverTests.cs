using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>Clients that know nothing of clusters, while a primary behind their gateway fails.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class PlainClientFailoverTests
{
    private const int Clients = 4;

    /// <summary>A write that was on its way to the killed node may have been done: that alone is told to its client, who decides.</summary>
    [Fact]
    public async Task A_primary_that_is_killed_costs_no_read_and_no_write_that_had_not_left()
    {
        await using var cluster = await LocalCluster.UpAsync(4, "--replicas", "1", "--set", "key_min_copies=1");
        using var gateway = await GatewayProcess.StartAsync(cluster);
        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients).Select(number => UseAsync(gateway.Port, number, stop.Token)).ToList();
        var port = cluster.Resp(1);
        await cluster.KillAsync(1);
        await Eventually.See(
            "the replica has taken over", "its role", () => cluster.FieldAsync(3, "role", "info", "replication"), role => role == "master", TimeSpan.FromSeconds(30));
        Assert.Equal("OK", await gateway.CallAsync("mset", "a", "1", "b", "2"));
        await stop.CancelAsync();

        foreach (var errors in await Task.WhenAll(clients))
        {
            Assert.All(errors, error => Assert.StartsWith($"SET CONNECTIONLOST 127.0.0.1:{port}", error, StringComparison.Ordinal));
            Assert.True(errors.Count <= 1, string.Join('\n', errors));
        }
    }

    /// <summary>Writes and reads keys of all slots through one connection until told to stop; what went wrong.</summary>
    private static async Task<List<string>> UseAsync(int port, int number, CancellationToken stop)
    {
        var (client, failure) = await Trefoil.Client.RespConnection.ConnectAsync(
            new HostPort("127.0.0.1", port), TestCluster.DefaultDeadline, TimeProvider.System, CancellationToken.None);
        Assert.Null(failure);
        await using var owned = client!;
        var errors = new List<string>();
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var key = $"{number}:{i % 50}";
            var written = await client!.SendAsync("SET", key, $"{i}");
            var read = await client.SendAsync("GET", key);
            errors.AddRange(written.IsError ? [$"SET {written.Text}"] : read.Text == $"{i}" ? [] : [$"GET {read.Text}, not {i}"]);
        }

        return errors;
    }
}
