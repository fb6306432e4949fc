using Trefoil.KeyValue.Transport;
using Trefoil.Unit.KeyValue.Transport;
using Xunit;

namespace Trefoil.Unit.KeyValue.Standalone;

/// <summary>Threads that lock slots in opposite orders neither deadlock nor see half a command.</summary>
public sealed class ConcurrencyTests
{
    private const int Rounds = 150;

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task Commands_across_slots_are_isolated(RespTransport transport)
    {
        await using var service = await LoopbackServer.StartAsync(transport, StandaloneCluster.OfOne(), threads: 4);
        await RepeatAsync(1, "SELECT 1", "MSET a 0 b 0", "RPUSH left x", "SELECT 0", "MSET a 0 b 0", "RPUSH left x");

        await Task.WhenAll(
            RepeatAsync(Rounds, "MSET a 1 b 1"),
            RepeatAsync(Rounds, "MSET b 2 a 2"),
            RepeatAsync(Rounds, "MULTI", "SET a 3", "SET b 3", "INCR n", "EXEC"),
            RepeatAsync(Rounds, "MGET b a"),
            RepeatAsync(Rounds, "INCR n"),
            RepeatAsync(Rounds, "BLMOVE left right LEFT LEFT 0.001"),
            RepeatAsync(Rounds, "BLMOVE right left LEFT LEFT 0.001"),
            RepeatAsync(Rounds / 10, "SWAPDB 0 1"));

        var total = 0;
        using var client = await service.ConnectAsync();
        foreach (var database in new[] { "0", "1" })
        {
            await client.CallAsync("SELECT", database);
            Assert.Equal(":1", await client.CallAsync("EXISTS", "left", "right"));
            total += int.Parse((await client.CallAsync("INCRBY", "n", "0"))[1..], provider: null);
        }

        Assert.Equal(2 * Rounds, total);

        async Task RepeatAsync(int times, params string[] commands)
        {
            using var own = await service.ConnectAsync();
            foreach (var command in Enumerable.Repeat(commands, times).SelectMany(each => each))
            {
                var reply = await own.CallAsync(command.Split(' '));
                Assert.DoesNotMatch("^-", reply);
                Assert.True(command != "MGET b a" || reply.Where(char.IsDigit).Distinct().Count() == 1, reply);
            }
        }
    }
}
