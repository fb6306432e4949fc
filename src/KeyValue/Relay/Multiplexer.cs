using System.Buffers.Binary;
using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

internal enum FrameKind : byte
{
    /// <summary>Begins a stream. Only the end that has dialed sends it.</summary>
    Open,

    /// <summary>The frame's number says how many bytes of the stream follow.</summary>
    Data,

    /// <summary>The receiver of this frame may send so many more bytes.</summary>
    Credit,

    /// <summary>The sender will send no more data, and goes on reading.</summary>
    End,

    /// <summary>The sender has forgotten the stream.</summary>
    Close,

    /// <summary>An <see cref="Cluster.Endorsement"/> for all earlier data, in place of the id and the number.</summary>
    Endorsement,
}

/// <summary>What the accepting end of a <see cref="Multiplexer"/> does with the other end's frames.</summary>
/// <param name="Accept">Gets each stream that the other end opens.</param>
/// <param name="IsValid">Judges an endorsement as it arrives.</param>
internal sealed record AcceptingEnd(Action<MuxStream> Accept, Func<Endorsement, bool> IsValid);

/// <summary>One end of a connection that carries many streams, each of which behaves like a TCP connection.</summary>
/// <remarks>Pure, and not thread-safe. A frame's header has the stream's id in four bytes, a number in three and the
/// kind in one, all little-endian. Input is never refused, because each stream has a window of its own.</remarks>
/// <param name="accepting">Null if this end opens the streams.</param>
internal sealed class Multiplexer(AcceptingEnd? accepting = null) : IDisposable
{
    /// <summary>The line that asks a node for such a connection. Frames follow its reply.</summary>
    public const string Greeting = "TREFOIL.MUX\r\n";

    public const int HeaderBytes = 8;

    /// <summary>With this much unsent output the connection is congested.</summary>
    public const int CongestedBytes = 256 << 10;

    /// <summary>What each stream may still add then, so that large transfers keep no short one waiting.</summary>
    public const int ShareBytes = 4096;

    private const int NumberBits = 24;

    private readonly Dictionary<uint, MuxStream> _streams = [];
    private readonly List<MuxStream> _waiting = [];
    private readonly RespWriter _output = new();
    private readonly byte[] _header = new byte[HeaderBytes];
    private int _headerLength;
    private MuxStream? _receiving; // null while the data of a closed stream is skipped
    private int _dataLeft;
    private long _sent;
    private uint _lastId;
    private int _mostStreams;

    /// <summary>The number of streams that neither end has closed.</summary>
    public int Count => _streams.Count;

    /// <summary>The frames to send, valid until the next call of a member here or of a stream.</summary>
    public ReadOnlyMemory<byte> Output => _output.WrittenMemory;

    public bool HasEnded { get; private set; }

    /// <summary>How many endorsements it has accepted.</summary>
    public long Endorsements { get; private set; }

    private bool IsCongested => _output.Length >= CongestedBytes;

    /// <summary>Only a peer that keeps asking and never reads can cause more output than this.</summary>
    private long MostOutput => (4L * CongestedBytes) + (2L * ShareBytes * _mostStreams);

    public MuxStream Open()
    {
        Invariant.Check(accepting is null && !HasEnded, "only the dialing end of a live connection opens streams");
        while (_streams.ContainsKey(++_lastId))
        {
            // The ids have wrapped around.
        }

        WriteHeader(_lastId, FrameKind.Open, 0);
        return Add(_lastId);
    }

    public void Endorse(Endorsement endorsement) =>
        WriteHeader(endorsement.Epoch, FrameKind.Endorsement, endorsement.Replica);

    /// <summary>Takes the connection's next bytes, however they are cut.</summary>
    /// <exception cref="InvalidDataException">The peer has broken the protocol. The connection must end.</exception>
    public void Receive(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[(_dataLeft > 0 ? TakeData(bytes) : TakeHeader(bytes))..];
        }

        if (accepting is not null && _output.Length > MostOutput)
        {
            throw new InvalidDataException("it does not read its replies");
        }
    }

    /// <summary>So many bytes of <see cref="Output"/> have left.</summary>
    public void Sent(int count)
    {
        _output.Drain(count);
        _sent += count;
        if (IsCongested)
        {
            return;
        }

        foreach (var stream in _waiting)
        {
            stream.Uncongested();
        }

        _waiting.Clear();
    }

    /// <summary>The connection has ended, and with it all streams. They can still read what they have got.</summary>
    public void Dispose()
    {
        HasEnded = true;
        foreach (var stream in _streams.Values)
        {
            stream.ClosedByPeer();
        }

        _streams.Clear();
        _waiting.Clear();
        _output.Dispose();
    }

    /// <summary>How much a stream may write, if its last frame ends at this offset of all output.</summary>
    internal int RoomAfter(long offset)
    {
        var share = offset <= _sent ? ShareBytes : 0;
        return Math.Max(share, CongestedBytes - _output.Length);
    }

    internal void AwaitRoom(MuxStream stream) => _waiting.Add(stream);

    /// <summary>Returns the offset at which the frame ends.</summary>
    internal long WriteData(uint id, ReadOnlySpan<byte> data)
    {
        WriteHeader(id, FrameKind.Data, data.Length);
        _output.Raw(data);
        return _sent + _output.Length;
    }

    internal void WriteHeader(uint id, FrameKind kind, int number)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(header, id);
        BinaryPrimitives.WriteInt32LittleEndian(header[sizeof(uint)..], ((int)kind << NumberBits) | number);
        _output.Raw(header);
    }

    internal void Close(uint id)
    {
        _streams.Remove(id);
        WriteHeader(id, FrameKind.Close, 0);
    }

    private MuxStream Add(uint id)
    {
        var stream = _streams[id] = new MuxStream(this, id);
        _mostStreams = Math.Max(_mostStreams, _streams.Count);
        return stream;
    }

    private int TakeData(ReadOnlySpan<byte> bytes)
    {
        var count = Math.Min(_dataLeft, bytes.Length);
        _dataLeft -= count;
        _receiving?.Arrived(bytes[..count]);
        return count;
    }

    private int TakeHeader(ReadOnlySpan<byte> bytes)
    {
        var count = Math.Min(HeaderBytes - _headerLength, bytes.Length);
        bytes[..count].CopyTo(_header.AsSpan(_headerLength));
        _headerLength = (_headerLength + count) % HeaderBytes;
        if (_headerLength == 0)
        {
            var id = BinaryPrimitives.ReadUInt32LittleEndian(_header);
            var word = BinaryPrimitives.ReadInt32LittleEndian(_header.AsSpan(sizeof(uint)));
            BeginFrame(id, (FrameKind)(word >>> NumberBits), word & ((1 << NumberBits) - 1));
        }

        return count;
    }

    /// <summary>A frame for an unknown stream has crossed this end's <see cref="FrameKind.Close"/>.</summary>
    private void BeginFrame(uint id, FrameKind kind, int number)
    {
        _streams.TryGetValue(id, out var stream);
        switch (kind)
        {
            case FrameKind.Data:
                _receiving = stream;
                _dataLeft = number;
                break;
            case FrameKind.Credit:
                stream?.Credited(number);
                break;
            case FrameKind.Open when accepting is not null && stream is null:
                accepting.Accept(Add(id));
                break;
            case FrameKind.End:
                stream?.EndedByPeer();
                break;
            case FrameKind.Close:
                _streams.Remove(id);
                stream?.ClosedByPeer();
                break;
            case FrameKind.Endorsement:
                Endorsements += accepting?.IsValid(new(id, number)) == true ? 1 : 0;
                break;
            default:
                throw new InvalidDataException($"stream {id} has an unexpected frame of kind {(int)kind}");
        }
    }
}
