using System.Net.Sockets;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

public sealed class StopTests
{
    /// <summary>A peer's publish link does this: it reconnects as soon as it is dropped.</summary>
    [Fact]
    public async Task A_client_that_connects_while_Kestrel_drops_the_others_does_not_keep_it_from_stopping()
    {
        var service = await LoopbackServer.StartAsync(RespTransport.Kestrel);
        using var late = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000 };
        service.Server.Clients.Add(new Connection("", "", service.Server, abort: () =>
        {
            late.Connect(service.Endpoint);
            late.Send("PING\r\n"u8);
            late.Receive(new byte[16]);
        }));

        await service.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        Assert.True(late.Poll(TimeSpan.FromSeconds(20), SelectMode.SelectRead), "the late client is still connected");
    }
}
