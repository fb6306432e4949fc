using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Lifecycle;

public sealed class RedisConfStartTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    [Fact]
    public async Task A_node_takes_its_password_and_settings_from_a_redis_conf_and_logs_the_rest()
    {
        File.WriteAllText(_path, "bind 127.0.0.1\nrequirepass 's3 cret'\nmaxmemory 100mb\npidfile /run/redis.pid\n");
        using var node = ServedNode.Alone("--config", _path, "--assertions", "false", "--timeseries", "false");
        await node.StartAsync();
        using var client = new Differential.RawConnection(node.Port);

        Assert.Equal("-NOAUTH Authentication required.\r\n"u8, client.Call("PING"));
        Assert.Equal("+OK\r\n"u8, client.Call("AUTH", "s3 cret"));
        Assert.Equal("*2\r\n$9\r\nmaxmemory\r\n$9\r\n104857600\r\n"u8, client.Call("CONFIG", "GET", "maxmemory"));
        Assert.Contains(node.Log, line => line.EndsWith("do not apply to Trefoil: pidfile", StringComparison.Ordinal));
    }

    [Fact]
    [Interop]
    public async Task The_stock_persistence_lines_lose_no_key_when_all_nodes_are_killed()
    {
        File.WriteAllText(_path, "appendonly no\nappendfsync everysec\n");
        using var nodes = new SeededNodes(
            "start", 3, seeds: 3, "--config", _path, "--assertions", "false", "--timeseries", "false");
        await SeededNodes.StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        var commands = string.Concat(Enumerable.Range(0, 1000).Select(key => $"SET k{key} v\r\n"));
        (await Tool.RunWithInputAsync(commands, "redis-cli", "-p", $"{nodes[0].Port}", "--pipe")).Ok();

        nodes.All.ForEach(node => node.Dispose());
        await SeededNodes.StartAsync(nodes.All);

        await nodes.AwaitCopiesAsync();
        Assert.Equal("1000", (await Tool.RedisCliAsync(nodes[1].Port, "DBSIZE")).Ok().Output.Trim());
        Assert.Contains("line 1: 'appendonly no' is ignored", nodes[0].Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_security_directive_that_is_not_honoured_stops_the_start()
    {
        File.WriteAllText(_path, "rename-command FLUSHALL \"\"\n");
        using var node = ServedNode.Alone("--config", _path);

        var (code, said) = await node.StartRefusedAsync();

        Assert.Equal(2, code);
        Assert.Contains("line 1: rename-command is not supported", said, StringComparison.Ordinal);
    }

    public void Dispose() => File.Delete(_path);
}
