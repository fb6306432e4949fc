using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Compresses and stores the chunks that a repository lacks, a few at a time. Thread-safe.</summary>
/// <param name="repository">Where they go.</param>
/// <param name="known">The hashes of the chunks that it has.</param>
/// <param name="cancellation">Ends the uploads.</param>
internal sealed class ChunkUploads(BackupRepository repository, HashSet<string> known, CancellationToken cancellation)
    : IAsyncDisposable
{
    private const int MaxRunning = 4;

    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly Lock _gate = new();
    private readonly List<Task> _running = [];
    private long _bytes;
    private int _count;

    public int Count => _count;

    public long Bytes => _bytes;

    public ulong BoundarySalt { get; } = repository.BoundarySalt;

    /// <summary>Starts the upload once there is room, and returns the hash. It throws what an earlier upload threw.</summary>
    public async Task<string> AddAsync(ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var hash = repository.HashOf(content.Span);
        while (TryStart(hash, content) is { } room)
        {
            await await room.WaitAsync(cancellation);
        }

        return hash;
    }

    /// <summary>Whether the repository has these chunks, or will have them.</summary>
    public bool Has(IEnumerable<string> hashes)
    {
        lock (_gate)
        {
            return known.IsSupersetOf(hashes);
        }
    }

    /// <summary>Waits until all are stored. Nothing may be added meanwhile.</summary>
    public Task FinishAsync() => Task.WhenAll(_running);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await FinishAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>Null if the chunk is taken care of; otherwise the upload that ends or has failed first.</summary>
    private Task<Task>? TryStart(string hash, ReadOnlyMemory<byte> content)
    {
        lock (_gate)
        {
            _running.RemoveAll(upload => upload.IsCompletedSuccessfully);
            if (_running.Count >= MaxRunning || _running.Exists(upload => upload.IsCompleted))
            {
                return Task.WhenAny(_running);
            }

            if (known.Add(hash))
            {
                _running.Add(Task.Run(() => UploadAsync(hash, content)));
            }

            return null;
        }
    }

    private async Task UploadAsync(string hash, ReadOnlyMemory<byte> content)
    {
        var stored = Envelope.Seal(content.Span);
        await repository.CreateAsync(Layout.Chunk(hash), stored, _stop.Token);
        Interlocked.Increment(ref _count);
        Interlocked.Add(ref _bytes, stored.Length);
    }
}
