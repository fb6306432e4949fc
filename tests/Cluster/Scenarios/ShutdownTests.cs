using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary>SHUTDOWN ends the process as SIGTERM does.</summary>
public sealed class ShutdownTests
{
    [Fact]
    public async Task The_process_ends_well_and_everything_is_there_again()
    {
        using var node = ServedNode.Create();
        await node.StartAsync();
        foreach (var command in (string[])["SHUTDOWN", "SHUTDOWN NOSAVE", "SHUTDOWN SAVE NOW FORCE"])
        {
            using (var client = new RawConnection(node.Port))
            {
                Assert.Equal("+OK\r\n", Encoding.ASCII.GetString(client.Call("SET", "key", command)));
                client.Send([Words.Bytes(command.Split(' '))]);
                Assert.Equal(0, await node.EndedAsync());
            }

            await node.StartAsync();
            Assert.Equal(command, await RespCall.RunAsync(node.Port, "GET", "key"));
        }

        await node.StopAsync();
    }

    [Fact]
    public async Task SIGTERM_during_the_start_is_an_orderly_stop()
    {
        using var node = ServedNode.Create();

        Assert.Equal(0, await node.StartAndStopAsync());
    }

    [Fact]
    public async Task A_limit_of_memory_survives_a_restart()
    {
        using var node = ServedNode.Create("--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru");
        await node.StartAsync();
        using (var client = new RawConnection(node.Port))
        {
            Assert.Equal("*2\r\n$9\r\nmaxmemory\r\n$9\r\n104857600\r\n", Encoding.ASCII.GetString(client.Call("CONFIG", "GET", "maxmemory")));
            Assert.Equal("+OK\r\n", Encoding.ASCII.GetString(client.Call("CONFIG", "SET", "maxmemory", "200mb", "maxmemory-policy", "allkeys-lfu", "lfu-decay-time", "0")));
            Assert.Equal("+OK\r\n", Encoding.ASCII.GetString(client.Call("CONFIG", "REWRITE")));
            Assert.Equal("+OK\r\n", Encoding.ASCII.GetString(client.Call("SET", "key", "value")));
        }

        await node.StopAsync();
        await node.StartAsync();
        using var again = new RawConnection(node.Port);
        Assert.EndsWith("209715200\r\n", Encoding.ASCII.GetString(again.Call("CONFIG", "GET", "maxmemory")));
        Assert.Equal(":5\r\n", Encoding.ASCII.GetString(again.Call("OBJECT", "FREQ", "key")));
        await node.StopAsync();
    }
}
