using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>One client's bytes in a <see cref="Multiplexer"/>. No member waits.</summary>
internal sealed class MuxStream(Multiplexer connection, uint id) : IDisposable
{
    /// <summary>The most bytes that may be sent and not read yet, in each direction.</summary>
    public const int WindowBytes = 128 << 10;

    /// <summary>The reader returns credit once it has taken this much.</summary>
    private const int CreditBytes = WindowBytes / 4;

    private readonly RespWriter _input = new();
    private int _credit = WindowBytes;
    private int _owedCredit;
    private long _outputEnd;
    private bool _awaitsRoom;
    private bool _hasOutputEnded;
    private long _endorsementsBeforeInput;

    /// <summary>Called when it may have become readable or writable. The callee must only take note.</summary>
    public Action Changed { get; set; } = static () => { };

    /// <summary>The peer will send no more. Some input may still be unread.</summary>
    public bool HasPeerEnded { get; private set; }

    /// <summary>One end has closed the stream, or the connection has ended. Nothing can be written.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>All input has been read, and no more will come.</summary>
    public bool IsAtEnd => HasPeerEnded && _input.Length == 0;

    /// <summary>An accepted endorsement has followed all its input.</summary>
    public bool IsEndorsed => connection.Endorsements > _endorsementsBeforeInput;

    /// <summary>A read returns bytes, or finds the end.</summary>
    public bool IsReadable => _input.Length > 0 || HasPeerEnded;

    /// <summary>A write takes bytes, or finds the stream closed.</summary>
    public bool IsWritable => IsClosed || (_credit > 0 && !_awaitsRoom);

    public int Read(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _input.Length);
        _input.Written[..count].CopyTo(buffer);
        _input.Drain(count);
        _input.Trim();
        _owedCredit += count;
        if (_owedCredit >= CreditBytes && !IsClosed)
        {
            connection.WriteHeader(id, FrameKind.Credit, _owedCredit);
            _owedCredit = 0;
        }

        return count;
    }

    /// <summary>Returns how many bytes it has taken. After 0, wait until <see cref="IsWritable"/>.</summary>
    public int Write(ReadOnlySpan<byte> bytes)
    {
        Invariant.Check(!_hasOutputEnded, "no data follows the end of a stream");
        if (IsClosed || !IsWritable)
        {
            return 0;
        }

        var room = connection.RoomAfter(_outputEnd);
        if (room == 0)
        {
            _awaitsRoom = true;
            connection.AwaitRoom(this);
            return 0;
        }

        var count = Math.Min(bytes.Length, Math.Min(room, _credit));
        _credit -= count;
        _outputEnd = connection.WriteData(id, bytes[..count]);
        return count;
    }

    /// <summary>Half-closes the stream.</summary>
    public void EndOutput()
    {
        if (!IsClosed && !_hasOutputEnded)
        {
            connection.WriteHeader(id, FrameKind.End, 0);
        }

        _hasOutputEnded = true;
    }

    /// <summary>Drops the unread input. The peer still gets all that was written.</summary>
    public void Dispose()
    {
        if (!IsClosed)
        {
            connection.Close(id);
        }

        IsClosed = HasPeerEnded = true;
        _input.Dispose();
    }

    internal void Arrived(ReadOnlySpan<byte> data)
    {
        if (IsClosed)
        {
            return;
        }

        if (HasPeerEnded || _input.Length + _owedCredit + data.Length > WindowBytes)
        {
            throw new InvalidDataException($"stream {id} has data beyond its window or its end");
        }

        _input.Raw(data);
        _endorsementsBeforeInput = connection.Endorsements;
        Changed();
    }

    internal void Credited(int bytes)
    {
        _credit += bytes;
        if (_credit > WindowBytes)
        {
            throw new InvalidDataException($"stream {id} has credit for more than it has sent");
        }

        Changed();
    }

    internal void Uncongested()
    {
        _awaitsRoom = false;
        Changed();
    }

    internal void EndedByPeer()
    {
        HasPeerEnded = true;
        Changed();
    }

    internal void ClosedByPeer()
    {
        IsClosed = true;
        EndedByPeer();
    }
}
