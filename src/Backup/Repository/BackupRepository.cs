using Trefoil.Backup.Stores;
using Trefoil.Primitives;

namespace Trefoil.Backup.Repository;

/// <summary>Reads and writes verified objects in a store, and retries during outages. Thread-safe. The caller disposes
/// <paramref name="store"/>. <paramref name="say"/> receives messages for the user, one at a time.</summary>
/// <remarks>With a <paramref name="key"/>, it encrypts what it creates and authenticates what it reads.</remarks>
internal sealed class BackupRepository(
    IObjectStore store, TimeProvider time, Action<string>? say = null, RepositoryKey? key = null)
{
    /// <summary>How many objects are read or deleted at once.</summary>
    public const int Parallelism = 8;

    /// <summary>A store that has never answered is more likely a wrong address than an outage.</summary>
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(2);

    private static readonly RetrySchedule Pauses = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));

    private readonly Lock _gate = new();
    private readonly RepositoryGuard _guard = new(store, key);
    private volatile bool _hasAnswered;
    private int _isDown;

    /// <summary>How long one step is repeated while the store is unreachable.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>For steps that must not be repeated. It neither encrypts nor authenticates.</summary>
    public IObjectStore Store => store;

    public TimeProvider Time => time;

    public long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Enters the choice of chunk boundaries; 0 for a plain repository.</summary>
    public ulong BoundarySalt => _guard.Cipher?.BoundarySalt ?? 0;

    public string Where(string name) => Layout.Where(store, name);

    public void Say(string message)
    {
        lock (_gate)
        {
            say?.Invoke(message);
        }
    }

    /// <summary>Fails if the key, or the lack of one, does not fit the repository. So does every other step.</summary>
    public Task OpenAsync(CancellationToken cancellation) => GuardAsync(Intent.Read, cancellation);

    /// <summary>Replaces the key that was given, and returns the name of the new key object.</summary>
    public Task<string> ChangeKeyAsync(RepositoryKey next, CancellationToken cancellation) => RetryAsync(
        () => KeyChange.RunAsync(
            store, key ?? throw new InvalidOperationException("There is no key."), next, cancellation),
        cancellation);

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var isMark = content.IsEmpty && Layout.IsMark(name);
        await GuardAsync(isMark ? Intent.Mark : Intent.Write, cancellation);
        var stored = !isMark && _guard.Cipher is { } cipher ? cipher.Seal(name, content.Span) : content;
        return await RetryAsync(() => store.CreateAsync(name, stored, cancellation), cancellation);
    }

    /// <summary>False if the name has different content. An attempt with a lost reply may have stored ours.</summary>
    public async Task<bool> ClaimAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        try
        {
            return await CreateAsync(name, content, cancellation)
                || (await ReadAsync(name, cancellation) is var found && content.Span.SequenceEqual(found));
        }
        catch (BackupFailure failure) when (Faults.IsDamage(failure))
        {
            return false;
        }
    }

    public async Task<byte[]> ReadAsync(string name, CancellationToken cancellation) =>
        await TryReadAsync(name, cancellation) ?? throw Faults.Missing(Where(name));

    /// <summary>Null if there is no such object.</summary>
    public async Task<byte[]?> TryReadAsync(string name, CancellationToken cancellation)
    {
        await OpenAsync(cancellation);
        if (await RetryAsync(() => store.ReadAsync(name, cancellation), cancellation) is not { } stored)
        {
            return null;
        }

        // A repository that was empty a moment ago may have been begun since.
        await OpenAsync(cancellation);
        var isMark = stored.Length == 0 && Layout.IsMark(name);
        return key is null || isMark ? stored
            : _guard.Allows(Intent.Read) ? _guard.Cipher!.Open(name, stored, Where(name))
            : throw Faults.Damaged(Where(name), "the repository has no key object for it");
    }

    public async Task<List<StoredObject>> ListAsync(string folder, CancellationToken cancellation)
    {
        await OpenAsync(cancellation);
        return await RetryAsync(
            () => store.ListAsync(folder, cancellation).ToListAsync(cancellation).AsTask(), cancellation);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await OpenAsync(cancellation);
        await RetryAsync(() => store.DeleteAsync(name, cancellation), cancellation);
    }

    /// <summary>The hash that names a chunk.</summary>
    public string HashOf(ReadOnlySpan<byte> chunk) => _guard.Cipher?.HashOf(chunk) ?? Envelope.HashOf(chunk);

    /// <summary>Oldest first.</summary>
    public async Task<List<string>> BackupIdsAsync(CancellationToken cancellation) =>
    [
        .. (await ListAsync(Layout.Backups, cancellation))
            .Select(stored => Layout.IdOf(stored.Name)).OfType<string>().Order(StringComparer.Ordinal),
    ];

    /// <summary>As <see cref="BackupIdsAsync"/>, but fails if there are no backups or this one is missing.</summary>
    public async Task<List<string>> RequireBackupsAsync(string? id, CancellationToken cancellation)
    {
        var ids = await BackupIdsAsync(cancellation);
        return ids.Count == 0 ? throw new BackupFailure($"{store.Location} has no complete backup. Check the path.")
            : id is null ? ids
            : ids.Contains(id) ? [id]
            : throw new BackupFailure($"{store.Location} has no backup {id}. 'trefoil backup list' shows those that it has.");
    }

    public async Task<HashSet<string>> ChunkHashesAsync(CancellationToken cancellation) =>
        [.. (await ListAsync(Layout.Chunks, cancellation)).Select(stored => Layout.HashOf(stored.Name)).OfType<string>()];

    public async Task<Manifest> ReadManifestAsync(string id, CancellationToken cancellation)
    {
        var name = Layout.Manifest(id);
        var manifest = Manifest.Decode(await ReadAsync(name, cancellation), Where(name));
        return manifest.Id == id ? manifest : throw Faults.Damaged(Where(name), "it is the manifest of another backup");
    }

    /// <summary>The backups that can be read, oldest first. The others go to <paramref name="unreadable"/>.</summary>
    public async Task<List<BackupSummary>> ReadBackupsAsync(
        IEnumerable<string> ids, Action<string, BackupFailure> unreadable, Action<Manifest>? each,
        CancellationToken cancellation)
    {
        List<BackupSummary> backups = [];
        foreach (var id in ids)
        {
            try
            {
                var manifest = await ReadManifestAsync(id, cancellation);
                each?.Invoke(manifest);
                backups.Add(manifest.Summary());
            }
            catch (BackupFailure failure) when (!Faults.IsOutage(failure))
            {
                unreadable(id, failure);
            }
        }

        return [.. backups.OrderBy(backup => backup.BeginMs)];
    }

    /// <summary>The cluster's newest backup that can be read.</summary>
    public async Task<BackupSummary?> NewestBackupAsync(string cluster, CancellationToken cancellation)
    {
        foreach (var id in Enumerable.Reverse(await BackupIdsAsync(cancellation)))
        {
            if (await ReadBackupsAsync([id], (_, _) => { }, null, cancellation) is [var backup]
                && backup.ClusterId == cluster)
            {
                return backup;
            }
        }

        return null;
    }

    /// <summary>The chunk's run of <see cref="Records"/>.</summary>
    public byte[] OpenChunk(string hash, byte[] stored)
    {
        var where = Where(Layout.Chunk(hash));
        var content = Envelope.Open(stored, where);
        return HashOf(content) == hash ? content : throw Faults.Damaged(where, "it holds another chunk");
    }

    public Segment OpenSegment(string cluster, long sequence, byte[] stored)
    {
        var where = Where(Layout.Segment(cluster, sequence));
        var segment = Segment.Decode(stored, where);
        return segment.Header.ClusterId == cluster && segment.Header.Sequence == sequence ? segment
            : throw Faults.Damaged(where, "it holds another segment");
    }

    private Task GuardAsync(Intent intent, CancellationToken cancellation) => _guard.Allows(intent)
        ? Task.CompletedTask
        : RetryAsync(() => _guard.CheckAsync(intent, cancellation), cancellation);

    private async Task RetryAsync(Func<Task> step, CancellationToken cancellation) => await RetryAsync(
        async () =>
        {
            await step();
            return true;
        },
        cancellation);

    private async Task<T> RetryAsync<T>(Func<Task<T>> step, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var result = await step();
                _hasAnswered = true;
                if (Interlocked.Exchange(ref _isDown, 0) == 1)
                {
                    Say($"{store.Location} answers again.");
                }

                return result;
            }
            catch (BackupFailure failure) when (failure.IsTransient)
            {
                // Reported as permanent, or a data model would mistake it for a node failure and start over.
                if (time.GetElapsedTime(began) >= (_hasAnswered ? Patience : FirstPatience))
                {
                    throw new BackupFailure(failure.Message, failure);
                }

                if (_hasAnswered && Interlocked.Exchange(ref _isDown, 1) == 0)
                {
                    Say($"Waiting for the repository. {failure.Message}");
                }
            }

            await Task.Delay(Pauses.After(attempt)!.Value, time, cancellation);
        }
    }
}
