using System.Security.Cryptography;
using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>Finds whether a repository is plain or encrypted, and refuses the kind that was not asked for.</summary>
/// <remarks>
/// The first write decides the kind of an empty one. A run with a key creates the fence and then looks for leases and
/// markers. A run without one creates those and then looks for the fence, so at least one of the two gives up.
/// Every step can be repeated and can run beside itself, so this is thread-safe without a lock.
/// </remarks>
internal sealed class RepositoryGuard(IObjectStore store, RepositoryKey? key)
{
    private volatile RepositoryCipher? _cipher;
    private volatile bool _isPlain;
    private volatile bool _isFenced;

    /// <summary>Null for a plain repository. With a key, something must have been read or written before.</summary>
    public RepositoryCipher? Cipher =>
        key is null ? null : _cipher ?? throw new InvalidOperationException("The repository has not been opened.");

    /// <summary>Whether <see cref="CheckAsync"/> has nothing left to do.</summary>
    public bool Allows(Intent intent) => _isPlain || (_cipher is not null && (_isFenced || intent == Intent.Read));

    /// <summary>With a key, any intent but a read makes an empty repository an encrypted one.</summary>
    public async Task CheckAsync(Intent intent, CancellationToken cancellation)
    {
        if (key is null)
        {
            await RequirePlainAsync(intent, cancellation);
            return;
        }

        if (_cipher is null && !await TryUnlockAsync(key, cancellation) && intent != Intent.Read)
        {
            await InitializeAsync(key, cancellation);
        }

        if (intent != Intent.Read && !_isFenced)
        {
            await store.CreateAsync(Layout.Fence, default, cancellation);
            _isFenced = true;
        }
    }

    private async Task RequirePlainAsync(Intent intent, CancellationToken cancellation)
    {
        var isSealed = await IsDataSealedAsync(cancellation);
        var isFenced = await HasAsync(Layout.Locks, name => name == Layout.Fence, cancellation);
        var hasKey = await HasAsync(Layout.Keys, name => Layout.KeyOf(name) is not null, cancellation);
        if (hasKey || isFenced)
        {
            throw Faults.Misconfigured($"{store.Location} is encrypted. Pass its key with --key-file.");
        }

        if (isSealed == true)
        {
            throw KeyObjectMissing();
        }

        if (isSealed == false || intent == Intent.Write)
        {
            _isPlain = true;
        }
    }

    /// <summary>False if the repository is empty.</summary>
    private async Task<bool> TryUnlockAsync(RepositoryKey given, CancellationToken cancellation)
    {
        if (await TryOpenAsync(given, cancellation))
        {
            return true;
        }

        var isSealed = await IsDataSealedAsync(cancellation);
        var isUsed = isSealed is not null
            || await HasAsync(Layout.Locks, name => name != Layout.Fence, cancellation)
            || await HasAsync(Layout.Index, name => Layout.MarkerOf(name) is not null, cancellation);
        if (!isUsed)
        {
            return false;
        }

        // Another run with a key may have begun meanwhile, and has then written the key object first.
        if (await TryOpenAsync(given, cancellation))
        {
            return true;
        }

        throw isSealed == true ? KeyObjectMissing() : Faults.Misconfigured(
            $"{store.Location} is not encrypted, so it is refused with --key-file. "
            + "Leave the key out if you trust it, or take an empty location for an encrypted repository.");
    }

    private async Task<bool> TryOpenAsync(RepositoryKey given, CancellationToken cancellation)
    {
        var all = await KeyObject.ReadAllAsync(store, cancellation);
        if (all.Count > 0)
        {
            _cipher = new(KeyObject.MasterOf(all, given, store.Location));
        }

        return all.Count > 0;
    }

    private async Task InitializeAsync(RepositoryKey given, CancellationToken cancellation)
    {
        await store.CreateAsync(Layout.Fence, default, cancellation);
        try
        {
            if (await TryUnlockAsync(given, cancellation))
            {
                return;
            }
        }
        catch (BackupFailure failure) when (failure.IsMisconfigured)
        {
            var isPlain = (await KeyObject.ReadAllAsync(store, cancellation)).Count == 0;
            await (isPlain ? store.DeleteAsync(Layout.Fence, cancellation) : Task.CompletedTask);
            throw;
        }

        // If another run was faster, its master key is the one that is read back.
        await KeyObject.CreateAsync(store, 1, given, RandomNumberGenerator.GetBytes(ObjectSeal.KeyBytes), cancellation);
        if (!await TryOpenAsync(given, cancellation))
        {
            throw KeyObjectMissing();
        }
    }

    /// <summary>Judges by one manifest, segment or chunk. Null if there is none.</summary>
    private async Task<bool?> IsDataSealedAsync(CancellationToken cancellation)
    {
        (string Folder, Func<string, bool> IsOurs)[] kinds =
        [
            (Layout.Backups, name => Layout.IdOf(name) is not null),
            (Layout.Archive, name => Layout.SegmentOf(name) is not null),
            (Layout.Chunks, name => Layout.HashOf(name) is not null),
        ];
        foreach (var (folder, isOurs) in kinds)
        {
            await foreach (var (name, _, _) in store.ListAsync(folder, cancellation))
            {
                if (isOurs(name) && await TryReadAsync(name, cancellation) is { } stored)
                {
                    return RepositoryCipher.IsSealed(name, stored);
                }
            }
        }

        return null;
    }

    /// <summary>An object that cannot be read counts as plain, so that it stops only the runs that need it.</summary>
    private async Task<byte[]?> TryReadAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return await store.ReadAsync(name, cancellation);
        }
        catch (BackupFailure failure) when (!failure.IsTransient)
        {
            return [];
        }
    }

    private ValueTask<bool> HasAsync(string folder, Func<string, bool> fits, CancellationToken cancellation) =>
        store.ListAsync(folder, cancellation).AnyAsync(stored => fits(stored.Name), cancellation);

    private BackupFailure KeyObjectMissing() => new(
        $"{store.Location} is encrypted, but its key object in {Layout.Keys} is missing. "
        + "Put it back from a copy: nothing can be read without it.");
}
