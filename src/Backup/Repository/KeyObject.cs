using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>A repository's master key, sealed with the user's key. A key change makes the next generation.</summary>
internal sealed record KeyObject(long Generation, byte[] Stored, string Where)
{
    private const int MaxListings = 3;

    public string Name => Layout.Key(Generation);

    /// <summary>Newest first. There are two while a key change is unfinished.</summary>
    public static async Task<List<KeyObject>> ReadAllAsync(IObjectStore store, CancellationToken cancellation)
    {
        for (var listing = 1; ; listing++)
        {
            var listed = await store.ListAsync(Layout.Keys, cancellation).ToListAsync(cancellation);
            var generations = listed.Select(stored => Layout.KeyOf(stored.Name)).OfType<long>()
                .OrderDescending().ToList();
            List<KeyObject> found = [];
            foreach (var generation in generations)
            {
                var name = Layout.Key(generation);
                if (await store.ReadAsync(name, cancellation) is { } stored)
                {
                    found.Add(new(generation, stored, Layout.Where(store, name)));
                }
            }

            // A key change may have replaced one since the listing.
            if (found.Count == generations.Count)
            {
                return found;
            }

            if (listing == MaxListings)
            {
                throw Faults.Missing(Layout.Where(store, Layout.Key(generations[0])));
            }
        }
    }

    /// <summary>False if that generation exists.</summary>
    public static Task<bool> CreateAsync(
        IObjectStore store, long generation, RepositoryKey key, byte[] master, CancellationToken cancellation)
    {
        var name = Layout.Key(generation);
        return store.CreateAsync(name, ObjectSeal.Seal(key.Bytes, name, master), cancellation);
    }

    /// <summary>The master key from the first of these that the key opens.</summary>
    public static byte[] MasterOf(List<KeyObject> all, RepositoryKey key, string location)
    {
        BackupFailure? unreadable = null;
        foreach (var one in all)
        {
            try
            {
                if (one.TryOpen(key) is { } master)
                {
                    return master;
                }
            }
            catch (BackupFailure failure)
            {
                unreadable ??= failure;
            }
        }

        throw unreadable ?? Faults.Misconfigured(
            $"The key in '{key.Path}' does not open {location}. Pass the file with that repository's current key.");
    }

    /// <summary>The master key, or null for another key.</summary>
    public byte[]? TryOpen(RepositoryKey key)
    {
        try
        {
            return ObjectSeal.TryOpen(key.Bytes, Name, Stored, Where);
        }
        catch (BackupFailure failure) when (Faults.IsDamage(failure))
        {
            throw new BackupFailure($"{failure.Message} It holds the repository's master key. Replace it from a copy.");
        }
    }
}
