using System.Collections.Concurrent;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Compresses and stores the chunks that a repository lacks, a few at a time. Thread-safe.</summary>
/// <param name="repository">Where they go.</param>
/// <param name="listing">The chunks that it has.</param>
/// <param name="recorded">The sizes that the previous backup has recorded for its chunks.</param>
/// <param name="cancellation">Ends the uploads.</param>
internal sealed class ChunkUploads(
    BackupRepository repository, ObjectListing listing, Dictionary<string, long?> recorded,
    CancellationToken cancellation) : IAsyncDisposable
{
    private const int MaxRunning = 4;

    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly Lock _gate = new();
    private readonly List<Task> _running = [];
    private readonly HashSet<string> _begun = [];
    private readonly ConcurrentDictionary<string, long> _sizes = [];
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

    /// <summary>Whether a chunk of the previous backup is still there as that one left it.</summary>
    public bool Has(string hash) =>
        recorded.GetValueOrDefault(hash) is { } bytes && listing.IsSound(Layout.Chunk(hash), bytes);

    /// <summary>The size in the store of a chunk that it <see cref="Has"/>, or whose upload has finished.</summary>
    public long SizeOf(string hash) => Has(hash) ? recorded[hash]!.Value : _sizes[hash];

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

            if (!Has(hash) && _begun.Add(hash))
            {
                _running.Add(Task.Run(() => UploadAsync(hash, content)));
            }

            return null;
        }
    }

    private async Task UploadAsync(string hash, ReadOnlyMemory<byte> content)
    {
        var (name, stored) = (Layout.Chunk(hash), Envelope.Seal(content.Span));
        _sizes[hash] = repository.StoredBytes(stored.Length);
        if (listing.IsSound(name, _sizes[hash]))
        {
            return;
        }

        var found = listing.Find(name);
        if (found is null && await repository.CreateAsync(name, stored, _stop.Token))
        {
            Count(stored.Length);
        }
        else if (found is not { IsCold: true } && await TryCheckAsync(hash) is { } bytes)
        {
            _sizes[hash] = bytes; // Another release may have compressed it differently.
        }
        else
        {
            await repository.ReplaceAsync(name, stored, _stop.Token);
            Count(stored.Length);
        }

        if (listing.Damaged.Contains(name))
        {
            await repository.DeleteAsync(Layout.Findings + name, _stop.Token);
        }

        void Count(int length)
        {
            Interlocked.Increment(ref _count);
            Interlocked.Add(ref _bytes, length);
        }
    }

    private async Task<long?> TryCheckAsync(string hash)
    {
        try
        {
            return await repository.CheckChunkAsync(hash, _stop.Token);
        }
        catch (BackupFailure failure) when (!Faults.IsOutage(failure))
        {
            return null;
        }
    }
}
