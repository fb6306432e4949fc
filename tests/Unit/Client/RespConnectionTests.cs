using System.Globalization;
using Trefoil.Client;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Client;

public sealed class RespConnectionTests
{
    private const string KeepAliveTimer = "02:";

    /// <summary>A subscriber says nothing for hours; a machine that loses its power says nothing either.</summary>
    [Fact]
    public async Task The_kernel_watches_a_connection_on_which_nothing_is_said()
    {
        await using var node = new ScriptedNode(_ => "+OK\r\n");
        var (connection, _) = await RespConnection.ConnectAsync(node.Address, TimeSpan.FromSeconds(10), TimeProvider.System, TestContext.Current.CancellationToken);
        await using var owned = connection!;

        var remote = string.Create(CultureInfo.InvariantCulture, $":{node.Address.Port:X4}");
        var tables = File.ReadLines("/proc/net/tcp").Concat(File.ReadLines("/proc/net/tcp6")).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.StartsWith(KeepAliveTimer, tables.Single(columns => columns[2].EndsWith(remote, StringComparison.Ordinal) && columns[3] == "01")[5], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_is_retired_only_while_nothing_is_under_way_on_it()
    {
        using var answer = new ManualResetEventSlim();
        await using var node = new ScriptedNode(_ => answer.Wait(TimeSpan.FromSeconds(20)) ? "+OK\r\n" : "");
        var (connection, _) = await RespConnection.ConnectAsync(node.Address, TimeSpan.FromSeconds(10), TimeProvider.System, TestContext.Current.CancellationToken);
        await using var owned = connection!;

        var asked = connection!.SendAsync("GET", "key");
        Assert.False(connection.TryRetire());
        answer.Set();
        Assert.Equal("OK", (await asked).Text);

        await Eventually.True("it is free", connection.TryRetire, TimeSpan.FromSeconds(20));
        Assert.StartsWith("UNREACHABLE ", (await connection.SendAsync("GET", "key")).Text, StringComparison.Ordinal); // surely not run
    }
}
