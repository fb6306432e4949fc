using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;

namespace Trefoil.TimeSeries.Http;

/// <summary>Compresses an answer. What was flushed can be decompressed at once, so streaming stays streaming.</summary>
/// <remarks>
/// Only <see cref="Complete"/> sends the trailer: an answer that broke off does not pass for a whole one.
/// </remarks>
internal sealed class GzipPipe : PipeWriter, IDisposable
{
    private readonly ArrayBufferWriter<byte> _plain = new();
    private readonly MemoryStream _packed = new();
    private readonly GZipStream _gzip;
    private readonly PipeWriter _to;

    public GzipPipe(PipeWriter to) => (_to, _gzip) = (to, new(_packed, CompressionLevel.Fastest, leaveOpen: true));

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _plain.WrittenCount;

    public override void Advance(int bytes) => _plain.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _plain.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _plain.GetSpan(sizeHint);

    public override void CancelPendingFlush() => _to.CancelPendingFlush();

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        _gzip.Write(_plain.WrittenSpan);
        _gzip.Flush();
        Pass();
        return _to.FlushAsync(cancellationToken);
    }

    public override void Complete(Exception? exception = null)
    {
        _gzip.Write(_plain.WrittenSpan);
        _gzip.Dispose();
        Pass();
    }

    public void Dispose()
    {
        _gzip.Dispose();
        _packed.Dispose();
    }

    private void Pass()
    {
        _to.Write(_packed.GetBuffer().AsSpan(0, (int)_packed.Length));
        _packed.SetLength(0);
        _plain.ResetWrittenCount();
    }
}
