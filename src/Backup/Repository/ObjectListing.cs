using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>What can be known of objects without reading them.</summary>
/// <param name="listed">The objects of some folders, by name.</param>
/// <param name="damaged">The names of those that a verify has found damaged.</param>
internal sealed class ObjectListing(Dictionary<string, StoredObject> listed, HashSet<string> damaged)
{
    public IReadOnlyCollection<StoredObject> All => listed.Values;

    public IReadOnlySet<string> Damaged => damaged;

    public static async Task<ObjectListing> ReadAsync(
        BackupRepository repository, IEnumerable<string> folders, CancellationToken cancellation)
    {
        Dictionary<string, StoredObject> listed = [];
        foreach (var folder in folders)
        {
            (await repository.ListAsync(folder, cancellation)).ForEach(stored => listed[stored.Name] = stored);
        }

        var findings = await repository.ListAsync(Layout.Findings, cancellation);
        return new(listed, [.. findings.Select(finding => finding.Name[Layout.Findings.Length..])]);
    }

    public static Task<ObjectListing> OfChunksAsync(BackupRepository repository, CancellationToken cancellation) =>
        ReadAsync(repository, [Layout.Chunks], cancellation);

    public StoredObject? Find(string name) => listed.TryGetValue(name, out var stored) ? stored : null;

    /// <summary>Whether nothing speaks against an object, which must have <paramref name="bytes"/> if that is
    /// known.</summary>
    public bool IsSound(string name, long? bytes) => Find(name) is { IsCold: false, Bytes: > 0 } stored
        && stored.Bytes == (bytes ?? stored.Bytes)
        && !damaged.Contains(name);

    /// <summary>The hashes of a backup's chunks that are not sound.</summary>
    public IEnumerable<string> SuspectsOf(Manifest manifest) =>
        manifest.ChunkSizes().Where(chunk => !IsSound(Layout.Chunk(chunk.Key), chunk.Value)).Select(chunk => chunk.Key);
}
