using Trefoil.Client;
using Xunit;

namespace Trefoil.Unit.Client;

public sealed class ConnectionPoolTests
{
    [Fact]
    public async Task A_disposed_pool_keeps_no_connection()
    {
        await using var node = new ScriptedNode(_ => "+OK\r\n");
        var pool = new ConnectionPool(new(), TimeProvider.System);
        await using var lent = (await pool.RentAsync(node.Address)).Connection!;

        await pool.DisposeAsync();
        await pool.ReturnAsync(lent);

        Assert.False(lent.IsOpen);
        Assert.Contains("closed by its owner", (await lent.SendAsync("PING")).Text, StringComparison.Ordinal);
        Assert.Equal((null, "the client is disposed"), await pool.ShareAsync(node.Address));
    }
}
