using Trefoil.KeyValue.Relay;

namespace Trefoil.KeyValue.Transport;

/// <summary>A relayed client's stream of an <see cref="AcceptedMux"/>. It has the events that a socket would.</summary>
internal sealed class MuxChannel : ClientChannel
{
    private readonly MuxStream _stream;
    private readonly AcceptedMux _shared;
    private readonly MuxAcceptor _acceptor;
    private bool _isClosed;

    public MuxChannel(MuxStream stream, AcceptedMux shared, MuxAcceptor acceptor)
        : base(shared.Descriptor)
    {
        _stream = stream;
        _shared = shared;
        _acceptor = acceptor;
        stream.Changed = Signal;
    }

    /// <summary>Already in the acceptor's queue of streams with events.</summary>
    public bool IsSignaled { get; set; }

    /// <summary>Stands for the client's port in its address.</summary>
    public required int Port { get; init; }

    public EpollConnection? Connection { get; set; }

    public override bool IsEndorsed => _stream.IsEndorsed;

    /// <summary>Level-triggered, as with epoll.</summary>
    public int Events
    {
        get
        {
            var events = _stream.IsReadable ? LibC.EpollIn : 0;
            events |= _stream.IsWritable ? LibC.EpollOut : 0;
            events |= _stream.HasPeerEnded ? LibC.EpollReadHangUp : 0;
            var hangUp = _stream.IsClosed ? LibC.EpollHangUp : 0;
            return _isClosed ? 0 : (events & Interest) | hangUp;
        }
    }

    /// <summary>Queues the stream for the loop if it has events.</summary>
    public void Signal()
    {
        if (!IsSignaled && Events != 0)
        {
            IsSignaled = true;
            _acceptor.Signal(this);
        }
    }

    public override int Receive(Span<byte> room, out int arrived)
    {
        HasEnded = _stream.IsAtEnd;
        _acceptor.MarkDirty(_shared); // The read may earn the relay credit.
        arrived = _stream.Read(room);
        return arrived;
    }

    public override int Send(ReadOnlyMemory<byte> bytes)
    {
        IsBroken = _stream.IsClosed;
        _acceptor.MarkDirty(_shared);
        return _stream.Write(bytes.Span);
    }

    public override void Close()
    {
        _isClosed = true;
        _stream.Dispose();
        _acceptor.MarkDirty(_shared);
        _acceptor.Remove(this);
    }

    protected override void OnInterestChanged() => Signal();
}
