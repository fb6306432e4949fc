using Trefoil.Client;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Wire.Resp;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Security;

/// <summary>Three sharded nodes with a secret and a gateway. The default user is off, and <c>root</c> has every right.</summary>
public sealed class RespUsersCluster : IAsyncLifetime
{
    internal const string Password = "pass-4711";

    private const string Secret = "a secret of the test cluster";

    internal SeededNodes Nodes { get; } =
        new("start", 3, seeds: 3, "--sharded", "--secret", Secret, "--assertions", "false", "--timeseries", "false");

    internal GatewayProcess Gateway { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await StartAsync(Nodes.All);
        Gateway = await GatewayProcess.StartAsync(Nodes.All.Select(node => node.Port), "--secret", Secret);
        await Nodes.ShardsAsync(1);
        Assert.Equal("OK", await RespCall.RunAsync(Nodes[0].Port, $"ACL SETUSER root on >{Password} ~* &* +@all".Split(' ')));
        await SetUserAsync("default off");
        foreach (var port in Nodes.All.Select(node => node.Port).Append(Gateway.Port))
        {
            await Eventually.See("default off", "NOAUTH", () => RespCall.RunAsync(port, "PING"),
                reply => reply.StartsWith("NOAUTH", StringComparison.Ordinal), Deadline);
        }
    }

    public ValueTask DisposeAsync()
    {
        Gateway?.Dispose();
        Nodes.Dispose();
        return ValueTask.CompletedTask;
    }

    internal static async Task<RespConnection> ConnectAsync(int port, string? user = null)
    {
        var (connection, failure) =
            await RespConnection.ConnectAsync(new("127.0.0.1", port), Deadline, TimeProvider.System, default);
        Assert.True(connection is not null, failure);
        if (user is not null)
        {
            Assert.Equal("OK", await CallAsync(connection, $"AUTH {user} {Password}"));
        }

        return connection;
    }

    internal static async Task<string> CallAsync(RespConnection connection, string command) =>
        Print(await connection.SendAsync(command.Split(' ')).WaitAsync(Deadline));

    /// <summary>Changes a user through the first node, and waits until all nodes agree.</summary>
    internal async Task SetUserAsync(string rules)
    {
        await using var first = await ConnectAsync(Nodes[0].Port, "root");
        await Eventually.Equals("ACL SETUSER", "OK", () => CallAsync(first, $"ACL SETUSER {rules}"), Deadline);
        var users = await CallAsync(first, "ACL LIST");
        foreach (var node in Nodes.All)
        {
            await using var other = await ConnectAsync(node.Port);
            await Eventually.Equals("AUTH", "OK", () => CallAsync(other, $"AUTH root {Password}"), Deadline);
            await Eventually.Equals("ACL LIST", users, () => CallAsync(other, "ACL LIST"), Deadline);
        }
    }

    private static string Print(RespReply reply) =>
        reply.Items is { } items ? string.Join(' ', items.Select(Print)) : reply.Text ?? "";
}
