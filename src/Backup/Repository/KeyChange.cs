using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>Seals the master key with a new key, reads that back, and then deletes the older key objects.</summary>
/// <remarks>Both keys work in between. Of two changes at once, only one can create the next generation.</remarks>
internal static class KeyChange
{
    /// <summary>Returns the name of the key object. It succeeds also if the change was made before.</summary>
    public static async Task<string> RunAsync(
        IObjectStore store, RepositoryKey old, RepositoryKey next, CancellationToken cancellation)
    {
        if (old.IsSameAs(next))
        {
            throw Faults.Misconfigured($"'{next.Path}' holds the same key as '{old.Path}'. Make a new one.");
        }

        var all = await KeyObject.ReadAllAsync(store, cancellation);
        if (all.Count == 0)
        {
            await new RepositoryGuard(store, old).CheckAsync(Intent.Read, cancellation);
            throw Faults.Misconfigured($"{store.Location} is empty, so it has no key. Check the path.");
        }

        if (all[0].TryOpen(next) is null)
        {
            var master = KeyObject.MasterOf(all, old, store.Location);
            if (all[0].TryOpen(old) is not null)
            {
                await KeyObject.CreateAsync(store, all[0].Generation + 1, next, master, cancellation);
                all = await KeyObject.ReadAllAsync(store, cancellation);
            }
        }

        if (all.FirstOrDefault()?.TryOpen(next) is null)
        {
            throw new BackupFailure(
                $"A change to another key has begun in {store.Location}, so this one was not made. "
                + "Finish it by repeating its command, and then change the key again.");
        }

        foreach (var older in all.Skip(1))
        {
            await store.DeleteAsync(older.Name, cancellation);
        }

        return all[0].Name;
    }
}
