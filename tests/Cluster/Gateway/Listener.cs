using System.Threading.Channels;
using Trefoil.Client;
using Trefoil.Cluster.Managed;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>A connection whose replies and messages are read in the order of their arrival, as words.</summary>
internal sealed class Listener : IReplyReceiver, IAsyncDisposable
{
    private readonly Channel<string> _heard = Channel.CreateUnbounded<string>();
    private RespConnection _connection = null!;

    public static async Task<Listener> ConnectAsync(int port)
    {
        var listener = new Listener();
        var (connection, failure) = await RespConnection.ConnectAsync(
            new("127.0.0.1", port), SeededNodes.Deadline, TimeProvider.System, default, listener);
        Assert.True(connection is not null, failure);
        listener._connection = connection;
        return listener;
    }

    /// <summary>Sends a command and returns the next so many replies, separated by commas.</summary>
    public Task<string> CallAsync(string command, int replies = 1) => CallAsync(command.Split(' '), replies);

    public async Task<string> CallAsync(string[] command, int replies = 1)
    {
        _connection.Post([new(command)]);
        List<string> heard = [];
        while (heard.Count < replies)
        {
            heard.Add(await NextAsync());
        }

        return string.Join(", ", heard);
    }

    /// <summary>A push begins with <c>&gt;</c>. The end of the connection is <c>CONNECTIONLOST</c>.</summary>
    public Task<string> NextAsync() => _heard.Reader.ReadAsync().AsTask().WaitAsync(SeededNodes.Deadline);

    public Action? Receive(ReadOnlySpan<byte> reply)
    {
        var parsed = RespReply.Parse(reply);
        _heard.Writer.TryWrite((parsed.IsPush ? ">" : "") + Print(parsed));
        return null;
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static string Print(RespReply reply) =>
        reply.Items is { } items ? string.Join(' ', items.Select(Print)) : reply.Text ?? "nil";
}
