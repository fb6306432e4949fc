using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Managed;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Relay;

/// <summary>A Redis client over TLS that knows nothing of clusters and repeats nothing. A lost connection throws.</summary>
internal sealed class PlainClient : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly RespReplyReader _replies = new();
    private readonly byte[] _buffer = new byte[64 * 1024];
    private SslStream? _stream;

    public string Address => $"{_socket.LocalEndPoint}";

    public async Task ConnectAsync(int port, SecuredCluster cluster)
    {
        await _socket.ConnectAsync(IPAddress.Loopback, port);
        _stream = new(new NetworkStream(_socket));
        await _stream.AuthenticateAsClientAsync(Tls.ClientOptions("127.0.0.1", cluster.Certs.Authorities, _ => { }));
    }

    /// <summary>The words are separated by blanks.</summary>
    public Task<string> CallAsync(string command) => CallAsync(command.Split(' '));

    public async Task<string> CallAsync(string[] words)
    {
        await SendAsync([words]);
        return await ReplyAsync();
    }

    public async Task SendAsync(IEnumerable<string[]> commands) => await _stream!.WriteAsync(Encoding.UTF8.GetBytes(string.Concat(
        commands.Select(words => $"*{words.Length}\r\n" + string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))))));

    /// <summary>The next reply as text: an error begins with a dash, and the items of an array are joined by blanks.</summary>
    public async Task<string> ReplyAsync()
    {
        RespReply? reply;
        while (!_replies.TryRead(out reply))
        {
            var count = await _stream!.ReadAsync(_buffer).AsTask().WaitAsync(SeededNodes.Deadline);
            _replies.Feed(count > 0 ? _buffer.AsSpan(0, count) : throw new IOException("the server closed the connection"));
        }

        return Show(reply!);
    }

    public void Dispose()
    {
        _socket.Dispose();
        _stream?.Dispose();
    }

    private static string Show(RespReply reply) =>
        reply.Items is { } items ? string.Join(' ', items.Select(Show)) : (reply.IsError ? "-" : "") + reply.Text;
}
