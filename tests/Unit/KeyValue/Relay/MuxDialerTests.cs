using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>When clients get a new connection, with a node that never answers.</summary>
public sealed class MuxDialerTests : IDisposable
{
    private static readonly HostPort Primary = new("primary", 6379);

    private readonly FakeClock _clock = new();
    private readonly List<SilentSocket> _dialed = [];
    private readonly MuxDialer _dialer;

    public MuxDialerTests() => _dialer = new(Dial, _clock);

    public void Dispose() => _dialer.Dispose();

    [Fact]
    public void New_clients_avoid_a_silent_connection_and_its_own_clients_keep_it()
    {
        using var first = _dialer.Dial(Primary);
        using var second = _dialer.Dial(Primary);
        Assert.Single(_dialed);

        _clock.Advance(TimeSpan.FromSeconds(2));
        using var later = _dialer.Dial(Primary);

        Assert.Equal([false, false], _dialed.Select(socket => socket.IsDisposed));
    }

    [Fact]
    public void A_connection_closes_soon_after_its_last_client()
    {
        var (first, second) = (_dialer.Dial(Primary)!, _dialer.Dial(Primary)!);
        first.Dispose();
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.False(_dialed[0].IsDisposed);

        second.Dispose();
        _clock.Advance(TimeSpan.FromSeconds(2));

        Assert.True(_dialed[0].IsDisposed);
    }

    private SilentSocket Dial(HostPort address)
    {
        _dialed.Add(new());
        return _dialed[^1];
    }

    private sealed class SilentSocket : IRelaySocket
    {
        private readonly TaskCompletionSource<RespReply?> _reply = new();

        public bool IsDisposed { get; private set; }

        public bool WasConnected => true;

        public string Failure => "no answer";

        public Task<RespReply?> AskAsync(HostPort address, byte[] preamble) => _reply.Task;

        public void Abandon() => _reply.TrySetResult(null);

        public ValueTask<int> ReadAsync(Memory<byte> buffer) => throw new NotSupportedException();

        public ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes) => throw new NotSupportedException();

        public void ShutdownSend() => throw new NotSupportedException();

        public void Dispose() => IsDisposed = true;
    }
}
