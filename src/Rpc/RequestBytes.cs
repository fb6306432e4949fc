using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Trefoil.Wire;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>A serialized request in a pooled buffer, so that large ones leave no garbage.</summary>
/// <remarks>The gRPC library may still ask for it after its call was cancelled. It then gets an exception.</remarks>
internal sealed class RequestBytes : IDisposable
{
    private readonly Lock _gate = new();
    private readonly int _length;
    private byte[]? _buffer;

    public RequestBytes(IMessage request)
    {
        _length = request.CalculateSize();
        if (_length > GrpcFrame.MaxMessageBytes)
        {
            throw new ArgumentException(
                $"A request of {_length} bytes exceeds the limit of {GrpcFrame.MaxMessageBytes}: send it in parts.",
                nameof(request));
        }

        _buffer = Buffers.Rent(_length);
        request.WriteTo(_buffer.AsSpan(0, _length));
    }

    /// <summary>For its owner, until it is disposed.</summary>
    public ReadOnlySequence<byte> Bytes => new(_buffer!, 0, _length);

    public void WriteTo(SerializationContext output)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_buffer is null, this);
            output.SetPayloadLength(_length);
            output.GetBufferWriter().Write(_buffer.AsSpan(0, _length));
            output.Complete();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_buffer is not null)
            {
                Buffers.Release(_buffer);
                _buffer = null;
            }
        }
    }
}
