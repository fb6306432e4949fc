using System.Net;
using System.Net.Sockets;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

public sealed class LoopDialerTests : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly EpollSet _epoll;
    private readonly LoopDialer _dialer;
    private readonly Thread _loop;
    private volatile bool _stops;

    public LoopDialerTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "epoll is Linux's");
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _epoll = new();
        _dialer = new(_epoll);
        _loop = new(Poll) { IsBackground = true };
        _loop.Start();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private HostPort Address => new("127.0.0.1", ((IPEndPoint)_listener.LocalEndPoint!).Port);

    public async ValueTask DisposeAsync()
    {
        _stops = true;
        _epoll.Wake();
        await Task.Run(_loop.Join); // a test may end on that thread
        _dialer.Dispose();
        _epoll.Dispose();
        _listener.Dispose();
    }

    [Fact]
    public async Task A_refused_connection_fails_as_a_socket_does()
    {
        var error = await Assert.ThrowsAsync<SocketException>(() => _dialer.ConnectAsync(Address, Token));

        Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
    }

    [Fact]
    public async Task A_read_continues_on_the_thread_of_the_loop()
    {
        var (ours, theirs) = await ConnectAsync();
        using (ours)
        using (theirs)
        {
            var reading = ReadAsync(ours, 16).ContinueWith(
                _ => Thread.CurrentThread, Token, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            theirs.Send("x"u8);

            Assert.Same(_loop, await reading.WaitAsync(Patience, Token));
        }
    }

    /// <summary>Both arrive in one edge, after which no other comes.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(16)]
    public async Task The_last_bytes_and_the_end_are_both_read(int bufferBytes)
    {
        var (ours, theirs) = await ConnectAsync();
        using (ours)
        {
            theirs.Send("hello"u8);
            theirs.Dispose();

            var total = 0;
            while (await ReadAsync(ours, bufferBytes).WaitAsync(Patience, Token) is > 0 and var count)
            {
                total += count;
            }

            Assert.Equal(5, total);
        }
    }

    [Fact]
    public async Task A_write_waits_while_the_peer_does_not_read_and_then_arrives_whole()
    {
        var (ours, theirs) = await ConnectAsync();
        using (ours)
        using (var stream = new NetworkStream(theirs, ownsSocket: true))
        {
            var (sent, received) = (new byte[32 << 20], new byte[32 << 20]);
            new Random(1).NextBytes(sent);

            var writing = WriteAsync(ours, sent);

            Assert.False(writing.IsCompleted);
            await stream.ReadExactlyAsync(received, Token).AsTask().WaitAsync(Patience, Token);
            await writing.WaitAsync(Patience, Token);
            Assert.True(sent.AsSpan().SequenceEqual(received));
        }
    }

    [Fact]
    public async Task Closing_the_dialer_ends_a_waiting_read_and_a_waiting_write()
    {
        var (ours, theirs) = await ConnectAsync();
        using (ours)
        using (theirs)
        {
            Task[] waiting = [ReadAsync(ours, 16), WriteAsync(ours, new byte[32 << 20])];

            _dialer.Dispose();

            foreach (var task in waiting)
            {
                var error = await Record.ExceptionAsync(() => task.WaitAsync(Patience, Token));
                Assert.True(error is ObjectDisposedException or SocketException, $"{error}");
            }

            await Assert.ThrowsAsync<ObjectDisposedException>(() => _dialer.ConnectAsync(Address, Token));
        }
    }

    private static async Task<int> ReadAsync(SecureSocket socket, int bytes) =>
        await socket.ReceiveAsync(new byte[bytes], CancellationToken.None).ConfigureAwait(false);

    private static async Task WriteAsync(SecureSocket socket, ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[await socket.SendAsync(bytes, CancellationToken.None)..];
        }
    }

    private async Task<(SecureSocket Ours, Socket Theirs)> ConnectAsync()
    {
        _listener.Listen();
        return (await _dialer.ConnectAsync(Address, Token), await _listener.AcceptAsync(Token));
    }

    private void Poll()
    {
        while (!_stops)
        {
            foreach (var (key, events) in Enumerable.Range(0, _epoll.Wait(1000)).Select(_epoll.Event))
            {
                _dialer.OnReady(key, events);
            }
        }
    }
}
