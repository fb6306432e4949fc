using System.Net.Sockets;
using Trefoil.Security;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Security;

public sealed class TlsDialerTests
{
    /// <summary>As when a node is killed with the connection in its backlog. Callers catch only this exception.</summary>
    [Fact]
    public async Task A_connection_that_is_reset_at_once_is_a_failed_request()
    {
        using var listener = Loopback.Listen();
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (to, cancellation) =>
            {
                var stream = (NetworkStream)await TlsDialer.ConnectAsync(null, to, cancellation);
                (await listener.AcceptSocketAsync(cancellation)).Close(timeout: 0);
                Assert.True(stream.Socket.Poll(TimeSpan.FromSeconds(30), SelectMode.SelectRead));
                return stream;
            },
        });

        // With a body, so that the client does not repeat it.
        await Assert.ThrowsAsync<HttpRequestException>(() => http.PostAsync(
            $"http://{listener.LocalEndpoint}/", new StringContent("x"), TestContext.Current.CancellationToken));
    }
}
