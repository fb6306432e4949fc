using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>Keeps a run with the repository that it first found at a location. Thread-safe.</summary>
/// <remarks>
/// The first write gives a repository a random id, the name of an empty object. That object is looked for around each
/// write and after each listing, so an unmounted volume neither takes data nor passes for an empty repository.
/// </remarks>
internal sealed class IdentifiedStore(IObjectStore store, TimeProvider time)
{
    /// <summary>For so long a missing id is an outage. Then the repository counts as replaced by an empty one.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private string? _id;
    private StrongBox<long>? _missedAt;

    /// <summary>Null until a repository with an id was seen.</summary>
    public string? Id => Volatile.Read(ref _id);

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await EnsureAsync(cancellation);
        var isNew = await store.CreateAsync(name, content, cancellation);
        await ConfirmAsync(cancellation);
        return isNew;
    }

    public async Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await EnsureAsync(cancellation);
        await store.ReplaceAsync(name, content, cancellation);
        await ConfirmAsync(cancellation);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await ConfirmAsync(cancellation);
        await store.DeleteAsync(name, cancellation);
    }

    public async Task<List<StoredObject>> ListAsync(string folder, CancellationToken cancellation)
    {
        var listed = await store.ListAsync(folder, cancellation).ToListAsync(cancellation);
        await ConfirmAsync(cancellation);
        return listed;
    }

    /// <summary>As <see cref="ConfirmAsync"/>, but gives an id to a repository that has none.</summary>
    public async Task EnsureAsync(CancellationToken cancellation)
    {
        await ConfirmAsync(cancellation);
        if (Id is null)
        {
            var id = RandomNumberGenerator.GetHexString(32, lowercase: true);
            await store.CreateAsync(Layout.Identity + id, default, cancellation);
            Interlocked.CompareExchange(ref _id, await FindAsync(cancellation) ?? id, null);
        }
    }

    /// <summary>Fails unless the location has the id that it had before.</summary>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        if (Id is not { } id)
        {
            Interlocked.CompareExchange(ref _id, await FindAsync(cancellation), null);
        }
        else if (await store.ExistsAsync(Layout.Identity + id, cancellation))
        {
            _missedAt = null;
        }
        else
        {
            throw FailureOf(id, found: await FindAsync(cancellation));
        }
    }

    private BackupFailure FailureOf(string id, string? found)
    {
        if (found is not null && found != id)
        {
            return Faults.Replaced(
                $"{store.Location} now has another repository. Check what is mounted there, and run the command again.");
        }

        var gone = $"The repository is gone from {store.Location}: {Layout.Identity}{id} is missing. "
            + "Check that its volume is mounted.";
        return time.GetElapsedTime((_missedAt ??= new(time.GetTimestamp())).Value) < Patience
            ? new(gone) { IsTransient = true }
            : Faults.Replaced($"{gone} If it is lost, run the command again to begin a new one.");
    }

    /// <summary>Two first writes at once leave two ids, of which the lower one counts.</summary>
    private async Task<string?> FindAsync(CancellationToken cancellation) =>
        (await store.ListAsync(Layout.Identity, cancellation).ToListAsync(cancellation))
            .Select(stored => stored.Name[Layout.Identity.Length..]).Min(StringComparer.Ordinal);
}
