using System.Buffers;
using System.IO.Compression;
using System.Numerics;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>The text of a write, whole in memory, unpacked. Dispose it.</summary>
internal sealed class WriteBody(BodyBudget memory, int maxBytes) : IDisposable
{
    /// <summary>The default limit, unpacked: 300 000 points of a usual agent. InfluxDB's default is 25 MB.</summary>
    public const int MaxBytes = HttpLimits.DefaultWriteBytes;

    private const int Smallest = 64 << 10;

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

    /// <summary>Gives the memory back.</summary>
    public void Dispose()
    {
        Release(_bytes);
        (_bytes, _length) = ([], 0);
    }

    private Refusal TooLong => new(
        StatusCodes.Status413PayloadTooLarge,
        $"Request Entity Too Large: a write has at most {maxBytes} bytes after decompression (max_body_size); send it in parts");

    private async Task<Refusal?> ReadAsync(Stream source, int expected, CancellationToken cancellation)
    {
        while (true)
        {
            // One byte more than was announced: it takes a read to learn that this was all.
            if (_length == _bytes.Length && !TryGrow(Math.Max(expected + 1, Math.Max(Smallest, 2 * _length))))
            {
                return new Refusal(
                    StatusCodes.Status503ServiceUnavailable,
                    "too many writes are under way (max_body_memory): retry in a second");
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

    private bool TryGrow(int size)
    {
        // Taken before it is allocated; the pool's sizes are powers of two.
        size = (int)BitOperations.RoundUpToPowerOf2((uint)size);
        if (!memory.TryTake(size))
        {
            return false;
        }

        var larger = ArrayPool<byte>.Shared.Rent(size);
        Text.CopyTo(larger);
        Release(_bytes);
        _bytes = larger;
        return true;
    }

    private void Release(byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            memory.Return(bytes.Length);
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }
}
