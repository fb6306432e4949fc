using System.Net.Sockets;
using System.Text;
using Xunit;

namespace Trefoil.Unit.Testing;

/// <summary>A request whose body does not come to its end.</summary>
internal static class PartOfBody
{
    /// <summary>Sends a head, and some of the body once the server reads it: what a connection brings that is reset before is lost, request and all.</summary>
    /// <param name="client">Connected.</param>
    /// <param name="head">Request line and headers, but for the length.</param>
    /// <param name="part">Shorter than the length that is announced.</param>
    public static async Task SendAsync(Socket client, string head, string part)
    {
        var cancellation = TestContext.Current.CancellationToken;
        await client.SendAsync(Encoding.ASCII.GetBytes($"{head}\r\nExpect: 100-continue\r\nContent-Length: 1000\r\n\r\n"), cancellation);
        var answer = new byte[1000];
        var length = await client.ReceiveAsync(answer, cancellation);
        Assert.StartsWith("HTTP/1.1 100 ", Encoding.ASCII.GetString(answer, 0, length), StringComparison.Ordinal);
        await client.SendAsync(Encoding.ASCII.GetBytes(part), cancellation);
    }
}
