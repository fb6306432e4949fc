using Trefoil.KeyValue.Relay;

namespace Trefoil.KeyValue.Transport;

/// <summary>This node's end of a connection that a relay's clients share. It moves bytes, and runs no command.</summary>
internal sealed class AcceptedMux : IDisposable
{
    /// <summary>The connection stands for many clients, so it gets more than their one read in a round.</summary>
    private const int MostReads = 16;

    private readonly SocketChannel _socket;
    private readonly Multiplexer _streams;
    private bool _isBlocked;

    public AcceptedMux(SocketChannel socket, string address, string localAddress, MuxAcceptor acceptor)
    {
        _socket = socket;
        Address = address;
        LocalAddress = localAddress;
        _streams = new(new(stream => acceptor.Accept(this, stream), acceptor.Gate.Accepts));
    }

    public int Descriptor => _socket.Descriptor;

    public string Address { get; }

    public string LocalAddress { get; }

    /// <summary>Already in the acceptor's list of connections that may have output.</summary>
    public bool IsDirty { get; set; }

    public bool MustClose => _socket.IsBroken || _socket.HasEnded;

    public bool IsClosed => _streams.HasEnded;

    /// <exception cref="InvalidDataException">The relay has broken the protocol.</exception>
    public void OnReady(int events, byte[] buffer)
    {
        _isBlocked &= (events & LibC.EpollOut) == 0;
        var mayHaveMore = (events & ~LibC.EpollOut) != 0;
        for (var reads = 0; mayHaveMore && reads < MostReads && !MustClose; reads++)
        {
            var count = _socket.Receive(buffer, out _);
            _streams.Receive(buffer.AsSpan(0, count));
            mayHaveMore = count >= buffer.Length / 2;
        }
    }

    /// <summary>Sends what the socket takes.</summary>
    public void Flush()
    {
        if (_isBlocked || IsClosed)
        {
            return;
        }

        _isBlocked = !_socket.Drain();
        while (!_isBlocked && !_streams.Output.IsEmpty)
        {
            var sent = _socket.Send(_streams.Output);
            _streams.Sent(sent);
            _isBlocked = sent == 0 || !_socket.Drain();
        }

        _socket.Poll(_isBlocked ? LibC.EpollIn | LibC.EpollOut : LibC.EpollIn);
    }

    /// <summary>Only at the end of a round, like every descriptor. Each stream then sees its client hang up.</summary>
    public void Dispose()
    {
        _streams.Dispose();
        _socket.Close();
        _socket.Release();
    }
}
