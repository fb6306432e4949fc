using System.Text;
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
    private readonly IdentifiedStore _identified = new(store, time);
    private volatile bool _hasAnswered;
    private int _isDown;

    /// <summary>How long one step is repeated while the store is unreachable.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>For steps that must not be repeated. It neither encrypts nor authenticates.</summary>
    public IdentifiedStore Store => _identified;

    public string Location => store.Location;

    /// <inheritdoc cref="IObjectStore.HasKeptDeleted"/>
    public bool HasKeptDeleted => store.HasKeptDeleted;

    /// <summary>For pauses and deadlines. Its date is never used: that is the cluster's or the store's.</summary>
    public TimeProvider Time => time;

    /// <summary>As <see cref="IdAsync"/>, once something was listed. Null for a repository that has none yet.</summary>
    public ulong? KnownId => _identified.Id is { } id ? Hash64.Of(Encoding.UTF8.GetBytes(id)) : null;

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
        return await RetryAsync(() => _identified.CreateAsync(name, stored, cancellation), cancellation);
    }

    public async Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await GuardAsync(Intent.Write, cancellation);
        var stored = _guard.Cipher is { } cipher ? cipher.Seal(name, content.Span) : content;
        await RetryAsync(() => _identified.ReplaceAsync(name, stored, cancellation), cancellation);
    }

    /// <summary>The size in the store of a chunk whose <see cref="Envelope"/> has this length.</summary>
    public long StoredBytes(int length) => key is null ? length : length + ObjectSeal.Overhead;

    /// <summary>The repository's id as a number, which nodes keep. An empty repository is begun.</summary>
    public async Task<ulong> IdAsync(CancellationToken cancellation)
    {
        await GuardAsync(Intent.Mark, cancellation);
        await RetryAsync(() => _identified.EnsureAsync(cancellation), cancellation);
        return KnownId!.Value;
    }

    /// <inheritdoc cref="IdentifiedStore.ConfirmAsync"/>
    public Task ConfirmAsync(CancellationToken cancellation) =>
        RetryAsync(() => _identified.ConfirmAsync(cancellation), cancellation);

    /// <inheritdoc cref="IObjectStore.NowAsync"/>
    public Task<DateTimeOffset> StoreTimeAsync(CancellationToken cancellation) =>
        RetryAsync(() => store.NowAsync(cancellation), cancellation);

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

    public async Task<byte[]> ReadAsync(string name, CancellationToken cancellation)
    {
        if (await TryReadAsync(name, cancellation) is { } content)
        {
            return content;
        }

        await ConfirmAsync(cancellation);
        return await TryReadAsync(name, cancellation) ?? throw Faults.Missing(Where(name));
    }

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
        return await RetryAsync(() => _identified.ListAsync(folder, cancellation), cancellation);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await OpenAsync(cancellation);
        await RetryAsync(() => _identified.DeleteAsync(name, cancellation), cancellation);
    }

    /// <summary>The hash that names a chunk.</summary>
    public string HashOf(ReadOnlySpan<byte> chunk) => _guard.Cipher?.HashOf(chunk) ?? Envelope.HashOf(chunk);

    /// <summary>In ordinal order.</summary>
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

    public async Task<Manifest> ReadManifestAsync(string id, CancellationToken cancellation)
    {
        var name = Layout.Manifest(id);
        var manifest = Manifest.Decode(await ReadAsync(name, cancellation), Where(name));
        return manifest.Id == id ? manifest : throw Faults.Damaged(Where(name), "it is the manifest of another backup");
    }

    /// <summary>The cluster's newest backup that can be read. It reads no other manifest if that has a receipt.</summary>
    public async Task<Manifest?> NewestBackupAsync(string cluster, CancellationToken cancellation)
    {
        var receipts = await Receipt.ListAsync(this, cancellation);
        var own = receipts.Where(receipt => receipt.ClusterId == cluster).Select(receipt => receipt.BackupId);
        var others = (await BackupIdsAsync(cancellation)).Except(receipts.Select(receipt => receipt.BackupId));
        foreach (var id in others.Concat(own).Reverse())
        {
            try
            {
                if (await ReadManifestAsync(id, cancellation) is var manifest && manifest.ClusterId == cluster)
                {
                    return manifest;
                }
            }
            catch (BackupFailure failure) when (!Faults.IsOutage(failure))
            {
                // An earlier one will do.
            }
        }

        return null;
    }

    /// <summary>Reads and checks a chunk, and returns its size in the store.</summary>
    public async Task<long> CheckChunkAsync(string hash, CancellationToken cancellation)
    {
        var stored = await ReadAsync(Layout.Chunk(hash), cancellation);
        OpenChunk(hash, stored);
        return StoredBytes(stored.Length);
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
