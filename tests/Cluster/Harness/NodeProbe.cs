using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Harness;

/// <summary>Queries one node as its operator, in any network namespace and with any credentials.</summary>
/// <param name="Address">Its RESP port.</param>
/// <param name="Flags">Its command line, which may name a password and certificates.</param>
internal sealed record NodeProbe(HostPort Address, params string[] Flags)
{
    public Func<Socket> MakeSocket { get; init; } = () => new(SocketType.Stream, ProtocolType.Tcp);

    /// <summary>The node's own reply: the command is not relayed to a primary.</summary>
    public async Task<RespReply> CallAsync(int port, string command, CancellationToken ended)
    {
        string[] login = ValueOf("--requirepass") is { } password ? [$"AUTH \"{password}\""] : [];
        string[] commands = ["TREFOIL.LOCAL", .. login, command];
        await using var stream = await SendAsync(port, string.Join("\r\n", commands) + "\r\n", ended);
        var reader = new RespReplyReader();
        var buffer = new byte[16 << 10];
        List<RespReply> replies = [];
        while (replies.Count < commands.Length)
        {
            var count = await stream.ReadAtLeastAsync(buffer, 1, throwOnEndOfStream: true, ended);
            reader.Feed(buffer.AsSpan(0, count));
            while (reader.TryRead(out var reply))
            {
                replies.Add(reply);
            }
        }

        return replies[^1];
    }

    /// <summary>The whole HTTP response, from its status line on.</summary>
    public async Task<string> GetAsync(int port, string path, CancellationToken ended)
    {
        var request = $"GET {path} HTTP/1.1\r\nHost: {Address.Host}\r\nConnection: close\r\n\r\n";
        using var response = new StreamReader(await SendAsync(port, request, ended));
        return await response.ReadToEndAsync(ended);
    }

    private string? ValueOf(string flag) => Flags.SkipWhile(word => word != flag).ElementAtOrDefault(1);

    private async Task<Stream> SendAsync(int port, string request, CancellationToken ended)
    {
        var socket = MakeSocket();
        try
        {
            await socket.ConnectAsync(Address.Host, port, ended);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (ValueOf("--certs-dir") is { } certs)
            {
                X509Certificate2Collection authorities = [];
                authorities.ImportFromPemFile(Path.Combine(certs, Tls.CaFile));
                var secured = new SslStream(stream);
                await secured.AuthenticateAsClientAsync(Tls.ClientOptions(Address.Host, authorities, _ => { }), ended);
                stream = secured;
            }

            await stream.WriteAsync(Encoding.UTF8.GetBytes(request), ended);
            return stream;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
