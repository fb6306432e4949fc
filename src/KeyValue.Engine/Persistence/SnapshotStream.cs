using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Streams a snapshot to a client (SYNC): the same bytes as the file, generated while they are sent.</summary>
/// <remarks>A dedicated thread writes slot by slot and blocks until its chunks are consumed, so no command waits for a
/// slow client. An end mark terminates the stream, because the length is not known in advance.</remarks>
internal sealed class SnapshotStream : IDiskFile
{
    /// <summary>Below the size at which an array goes to the large object heap.</summary>
    private const int ChunkBytes = 64 << 10;

    private readonly Channel<byte[]> _chunks = Channel.CreateBounded<byte[]>(16);
    private readonly CancellationTokenSource _stop = new();

    private SnapshotStream()
    {
    }

    /// <summary>The end mark: 40 random characters, different for each stream.</summary>
    public string Mark { get; } = Convert.ToHexString(RandomNumberGenerator.GetBytes(20)).ToLowerInvariant();

    public long Length { get; private set; }

    /// <summary>Starts writing all keys. <paramref name="nowMs"/> is the time in Unix milliseconds.</summary>
    public static SnapshotStream Start(Keyspace keys, long nowMs)
    {
        var stream = new SnapshotStream();
        new Thread(() => stream.Run(keys, nowMs)) { IsBackground = true, Name = "sync" }.StartAs(WorkPriority.Critical);
        return stream;
    }

    /// <summary>The next chunk. The last chunk is the end mark, followed by null.</summary>
    /// <exception cref="IOException">The snapshot was not finished, so no mark is sent.</exception>
    public async ValueTask<byte[]?> NextAsync()
    {
        while (await _chunks.Reader.WaitToReadAsync())
        {
            if (_chunks.Reader.TryRead(out var chunk))
            {
                return chunk;
            }
        }

        return null;
    }

    public void Write(long offset, ReadOnlySpan<byte> source)
    {
        for (var at = 0; at < source.Length; at += ChunkBytes)
        {
            var chunk = source.Slice(at, Math.Min(ChunkBytes, source.Length - at)).ToArray();
            _chunks.Writer.WriteAsync(chunk, _stop.Token).AsTask().GetAwaiter().GetResult();
        }

        Length = offset + source.Length;
    }

    /// <summary>Sends the end mark, once the snapshot is complete.</summary>
    public void Sync() => _chunks.Writer.WriteAsync(Encoding.ASCII.GetBytes(Mark), _stop.Token).AsTask().GetAwaiter().GetResult();

    public int Read(long offset, Span<byte> destination) => throw new NotSupportedException("A stream is only written.");

    public void Truncate(long length) => throw new NotSupportedException("A stream is only written.");

    /// <summary>Stops the thread when the client is gone. Idempotent and thread-safe.</summary>
    public void Dispose() => _stop.Cancel();

    private void Run(Keyspace keys, long nowMs)
    {
        try
        {
            using var writer = new SnapshotWriter(this, keys) { IsOfOneLsn = keys.IsStandalone };
            var unloads = keys.Unloads;
            bool IsSpoilt() => keys.IsUnloaded || keys.Unloads != unloads;
            var isWhole = writer.Run(keys.LastLsn, nowMs, () => _stop.IsCancellationRequested || IsSpoilt());
            _chunks.Writer.Complete(!isWhole && IsSpoilt() ? new IOException("The keys are being replaced.") : null);
        }
        catch (OperationCanceledException)
        {
            _chunks.Writer.Complete();
        }
#pragma warning disable CA1031 // Whatever it is, the client must see that the stream did not end well.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            _chunks.Writer.Complete(new IOException($"The snapshot failed: {fault.Message}", fault));
        }
    }
}
