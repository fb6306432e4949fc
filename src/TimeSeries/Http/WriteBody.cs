using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Snappier;
using Trefoil.Http;
using Trefoil.Wire;

namespace Trefoil.TimeSeries.Http;

/// <summary>The body of a write or a remote read, whole in memory, unpacked. Dispose it.</summary>
internal sealed class WriteBody(MemoryShare memory, int maxBytes) : IDisposable
{
    /// <summary>The default limit, unpacked: 300 000 points of a usual agent. InfluxDB's default is 25 MB.</summary>
    public const int MaxBytes = HttpLimits.DefaultWriteBytes;

    private const int Smallest = 64 << 10;

    /// <summary>Snappy's best element is three bytes for 64.</summary>
    private const int MaxSnappyRatio = 22;

    private byte[] _bytes = [];
    private int _length;

    /// <summary>What came.</summary>
    public ReadOnlySpan<byte> Text => _bytes.AsSpan(0, _length);

    /// <summary>Reads the body of a request; what is wrong with it, or null.</summary>
    public async Task<Refusal?> ReadAsync(HttpRequest request, CancellationToken cancellation)
    {
        var encoding = request.Headers.ContentEncoding.ToString();
        if (encoding is not ("" or "identity" or "gzip"))
        {
            return new Refusal(StatusCodes.Status415UnsupportedMediaType, $"Content-Encoding is gzip or none, not '{encoding}'");
        }

        if (request.ContentLength > maxBytes)
        {
            return TooLong;
        }

        try
        {
            await using var unpacked = encoding == "gzip" ? new GZipStream(request.Body, CompressionMode.Decompress) : null;
            return await ReadAsync(unpacked ?? request.Body, (int)(request.ContentLength ?? 0), cancellation);
        }
        catch (InvalidDataException error)
        {
            return new Refusal(StatusCodes.Status400BadRequest, "the body is not valid gzip: " + error.Message);
        }
    }

    /// <summary>Reads a body that is one Snappy block, as Prometheus sends; what is wrong with it, or null.</summary>
    public async Task<Refusal?> ReadSnappyAsync(HttpRequest request, CancellationToken cancellation)
    {
        if (request.Headers.ContentEncoding.ToString() is not ("" or "snappy") and var encoding)
        {
            return new(StatusCodes.Status415UnsupportedMediaType, $"Content-Encoding is snappy, not '{encoding}'");
        }

        using var packed = new WriteBody(memory, maxBytes);
        return request.ContentLength > maxBytes ? TooLong
            : await packed.ReadAsync(request.Body, (int)(request.ContentLength ?? 0), cancellation)
                ?? Unpack(packed.Text, packed._bytes.Length);
    }

    /// <summary>
    /// Takes the content of a Snappy block. The length that it claims is checked before memory is taken.
    /// </summary>
    /// <param name="block">The compressed bytes.</param>
    /// <param name="blockMemory">Bytes of the budget that the block's buffer takes meanwhile.</param>
    public Refusal? Unpack(ReadOnlySpan<byte> block, int blockMemory = 0)
    {
        try
        {
            var length = (uint)Snappy.GetUncompressedLength(block);
            if (length > (long)MaxSnappyRatio * block.Length)
            {
                throw new InvalidDataException($"{block.Length} bytes cannot hold {length}");
            }

            if (length > maxBytes)
            {
                return TooLong;
            }

            if (Grow(Math.Max(Smallest, (int)length), blockMemory) is { } refusal)
            {
                return refusal;
            }

            _length = length == 0 ? 0 : Snappy.Decompress(block, _bytes.AsSpan(0, (int)length));
            return null;
        }
        catch (InvalidDataException error)
        {
            return new(StatusCodes.Status400BadRequest, "the body is not a valid Snappy block: " + error.Message);
        }
    }

    /// <summary>Gives the memory back.</summary>
    public void Dispose()
    {
        Release(_bytes);
        (_bytes, _length) = ([], 0);
    }

    private static Refusal Busy => new(
        StatusCodes.Status503ServiceUnavailable,
        "too many writes are under way for max_body_memory or the heap limit: nothing was stored, retry in a second");

    private Refusal TooLong => new(
        StatusCodes.Status413PayloadTooLarge,
        $"Request Entity Too Large: a write has at most {maxBytes} bytes after decompression (max_body_size); send it in parts");

    private async Task<Refusal?> ReadAsync(Stream source, int expected, CancellationToken cancellation)
    {
        while (true)
        {
            // One byte more than was announced: it takes a read to learn that this was all.
            var nextSize = Math.Max(expected + 1, Math.Max(Smallest, 2 * _length));
            if (_length == _bytes.Length && Grow(nextSize, held: _bytes.Length) is { } refusal)
            {
                return refusal;
            }

            var read = await source.ReadAsync(_bytes.AsMemory(_length), cancellation);
            if (read == 0)
            {
                return null;
            }

            _length += read;
            if (_length > maxBytes)
            {
                return TooLong;
            }
        }
    }

    /// <summary>Returns why there is no such buffer, or null. The request has taken <paramref name="held"/>.</summary>
    private Refusal? Grow(int size, long held)
    {
        size = Buffers.RentedLength(Math.Min(size, maxBytes + 1));
        if (memory.TryAllocate(size, Buffers.Rent) is not { } larger)
        {
            return memory.CanEverHold(held + size)
                ? Busy
                : new(StatusCodes.Status413PayloadTooLarge, WorkingMemory.NeverFits);
        }

        Text.CopyTo(larger);
        Release(_bytes);
        _bytes = larger;
        return null;
    }

    private void Release(byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            memory.Return(bytes.Length);
            Buffers.Release(bytes);
        }
    }
}
