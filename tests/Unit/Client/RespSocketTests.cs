using System.Net;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Client;

public sealed class RespSocketTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(20);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("secret", 2, "+OK\r\n", "AUTH secret", "")]
    [InlineData("secret", 3, "%1\r\n+proto\r\n:3\r\n", "HELLO 3 AUTH default secret", "")]
    [InlineData("", 3, "%1\r\n+proto\r\n:3\r\n", "HELLO 3", "")]
    [InlineData("wrong", 2, "-WRONGPASS invalid\r\n", "AUTH wrong", "WRONGPASS invalid")]
    [InlineData("secret", 2, "", "AUTH secret", RespSocket.Closed)]
    public async Task The_handshake_succeeds_or_gives_its_reason(
        string password, int protocol, string reply, string sent, string failure)
    {
        await using var node = new ScriptedNode(_ => reply);
        using var socket = new RespSocket(TimeProvider.System);

        var isOpen = await socket.DialAsync(node.Address, Long, Cancellation, password, protocol);

        Assert.Equal((failure.Length == 0, failure), (isOpen, socket.Failure));
        Assert.Equal([sent], node.Heard);
    }

    [Theory]
    [InlineData("+OK", "")]
    [InlineData("-WRONGPASS", "WRONGPASS")]
    public async Task A_node_sends_its_own_login_and_never_the_password(string reply, string failure)
    {
        await using var node = new ScriptedNode(_ => reply + "\r\n");
        using var socket = new RespSocket(TimeProvider.System) { NodePassword = "n" };

        var isOpen = await socket.DialAsync(node.Address, Long, Cancellation, "secret");

        Assert.Equal((failure.Length == 0, failure), (isOpen, socket.Failure));
        Assert.Equal(["AUTH @node n"], node.Heard);
    }

    [Fact]
    public async Task Closing_a_pool_ends_a_handshake_that_is_not_answered()
    {
        using var listener = Loopback.Listen();
        var pool = new ConnectionPool(new() { Password = () => "secret" }, new FakeClock());
        var opening = pool.ShareAsync(new HostPort("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port));
        using var silent = await listener.AcceptSocketAsync(Cancellation);

        await pool.DisposeAsync().AsTask().WaitAsync(Long, Cancellation);

        Assert.Null((await opening).Connection);
    }
}
