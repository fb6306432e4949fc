using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Simulator.Nodes;

/// <summary>Puts older files back on the disk of a machine that is down.</summary>
internal static class OldFiles
{
    public static void PutBack(MemoryDisk disk, MemoryDisk old, string prefix = "")
    {
        foreach (var path in PathsIn(disk, prefix))
        {
            disk.Delete(path);
            disk.SyncDirectory(path[..Math.Max(0, path.LastIndexOf('/'))]);
        }

        PathsIn(old, prefix).ForEach(path => disk.Replace(path, old.ReadAll(path)));
    }

    public static List<string> PathsIn(MemoryDisk disk, string prefix) =>
    [
        .. disk.DurableFiles().Select(file => file.Path)
            .Where(path => path.StartsWith(prefix, StringComparison.Ordinal) && disk.Exists(path)),
    ];

    /// <summary>Copies a model's WAL and store. The result puts the files back, and returns the copied store.</summary>
    public static Func<MemoryOrderedStore> Copy(MemoryDisk disk, string wal, MemoryOrderedStore store, bool isEmpty)
    {
        var (files, copy) = (isEmpty ? new MemoryDisk() : disk.Clone(), new MemoryOrderedStore());
        if (!isEmpty)
        {
            var batch = new OrderedBatch { AppliedLsn = store.AppliedLsn };
            using var cursor = store.Scan([], [byte.MaxValue]);
            while (cursor.MoveNext())
            {
                batch.Put(cursor.Key, cursor.Value);
            }

            copy.Write(batch);
            copy.Flush();
        }

        return () =>
        {
            PutBack(disk, files, $"{wal}/");
            return copy;
        };
    }
}
