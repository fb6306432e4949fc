using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.Http;

namespace Trefoil.Gateway.Http;

/// <summary>A request's body: a short one is held and can be sent again, a longer one flows through. Dispose it when nothing sends it any more.</summary>
internal sealed class RequestBody : IDisposable
{
    private const int Least = 4 << 10; // held where there is no memory for more
    private const int First = 64 << 10;

    private readonly HttpRequest _request;
    private readonly MemoryShare _memory;
    private readonly BodyLimit _limit;
    private byte[] _buffer = []; // never from a pool: the kernel may still read it for a node that is not waited for any more
    private long _taken;
    private long _received;
    private int _length;
    private bool _isUsed;

    private RequestBody(HttpRequest request, MemoryShare memory, BodyLimit limit) =>
        (_request, _memory, _limit) = (request, memory, limit);

    /// <summary>What has been read of it.</summary>
    public ReadOnlyMemory<byte> Beginning => _buffer.AsMemory(0, _length);

    /// <summary><see cref="Beginning"/> is all of it.</summary>
    public bool IsWhole { get; private set; }

    /// <summary>It can be sent (again).</summary>
    public bool IsThere => IsWhole || !_isUsed;

    /// <summary>Why the rest did not come from the client.</summary>
    public Exception? Fault { get; private set; }

    /// <summary>Reads a body, or its beginning; null if the request has none.</summary>
    /// <param name="context">Of the request.</param>
    /// <param name="memory">What all bodies may take.</param>
    /// <param name="most">Bytes to hold at most.</param>
    /// <param name="limit">A longer body throws, here or while it flows through.</param>
    public static async ValueTask<RequestBody?> ReadAsync(
        HttpContext context, MemoryShare memory, int most, BodyLimit limit)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != true)
        {
            return null;
        }

        var body = new RequestBody(context.Request, memory, limit);
        try
        {
            await body.ReadAsync(most, context.RequestAborted);
            return body;
        }
        catch
        {
            body.Dispose();
            throw;
        }
    }

    /// <summary>The body as it is sent to a node.</summary>
    /// <param name="sent">Called when it has left, if it flows through.</param>
    public HttpContent ToContent(Action sent) => IsWhole ? new ReadOnlyMemoryContent(Beginning) : new Flowing(this, sent);

    /// <inheritdoc/>
    public void Dispose()
    {
        _memory.Return(_taken);
        _taken = 0;
    }

    private async Task ReadAsync(int most, CancellationToken gone)
    {
        var announced = _request.ContentLength;
        Check(announced ?? 0);
        Grow((int)Math.Min(announced ?? First, most));
        while (true)
        {
            if (_length == announced)
            {
                IsWhole = true;
                return;
            }

            if (_length == _buffer.Length && (_length >= most || !Grow(Math.Min(2 * _length, most))))
            {
                return;
            }

            var count = await ReceiveAsync(_buffer.AsMemory(_length), gone);
            if (count == 0)
            {
                IsWhole = true;
                return;
            }

            _length += count;
        }
    }

    /// <summary>Counts the body alone, as the nodes do; Kestrel would count the framing of chunks too.</summary>
    private async ValueTask<int> ReceiveAsync(Memory<byte> into, CancellationToken cancellation)
    {
        var count = await _request.Body.ReadAsync(into, cancellation);
        Check(_received += count);
        return count;
    }

    private void Check(long length)
    {
        if (length > _limit.Bytes)
        {
            throw new BadHttpRequestException(
                $"The limit is {_limit.Bytes} bytes ({_limit.Setting}).", StatusCodes.Status413PayloadTooLarge);
        }
    }

    /// <summary>False if there is no memory for it; the first time there always is for a little.</summary>
    private bool Grow(int size)
    {
        if (!_memory.TryTake(size - _taken))
        {
            _buffer = _length == 0 ? new byte[Math.Min(size, Least)] : _buffer;
            return false;
        }

        _taken = size;
        Array.Resize(ref _buffer, size);
        return true;
    }

    private sealed class Flowing(RequestBody body, Action sent) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            body._isUsed = true;
            await stream.WriteAsync(body.Beginning, cancellationToken);
            var buffer = new byte[First];
            while (await ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                await stream.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }

            sent();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = body._request.ContentLength ?? 0;
            return body._request.ContentLength is not null;
        }

        /// <summary>What goes wrong here is the client's, and must not be taken for the node's.</summary>
        private async ValueTask<int> ReadAsync(byte[] buffer, CancellationToken cancellation)
        {
            try
            {
                return await body.ReceiveAsync(buffer, cancellation);
            }
            catch (IOException error)
            {
                body.Fault = error;
                throw;
            }
        }
    }
}
