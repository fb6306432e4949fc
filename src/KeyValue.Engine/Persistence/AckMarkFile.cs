using System.Text;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage;

namespace Trefoil.KeyValue.Persistence;

/// <summary>Keeps the <see cref="AckMark"/> of the key-value WAL.</summary>
/// <remarks>The file exists unless the mark is <see cref="AckMark.Synced"/>. It names the page cache that holds the
/// unsynced records (<see cref="PageCache"/>). If it is empty or damaged, or a start finds another cache, they may be
/// gone.</remarks>
internal sealed class AckMarkFile(IDisk disk, string pageCache)
{
    public const string Path = KeyStorageOptions.LogDirectory + "/unsynced";

    private AckMark _mark = !disk.Exists(Path) ? AckMark.Synced
        : pageCache.Length > 0 && NameIn(disk) == pageCache ? AckMark.Unsynced
        : AckMark.Incomplete;

    /// <exception cref="IOException">The disk failed.</exception>
    public AckMark Mark
    {
        get => _mark;
        set
        {
            if (value == AckMark.Synced)
            {
                disk.Delete(Path);
                disk.SyncDirectory(KeyStorageOptions.LogDirectory);
            }
            else
            {
                AtomicFile.Write(disk, Path, value == AckMark.Unsynced ? Encoding.UTF8.GetBytes(pageCache) : []);
            }

            _mark = value;
        }
    }

    private static string? NameIn(IDisk disk)
    {
        try
        {
            return AtomicFile.Read(disk, Path) is AtomicFileResult.Found found ? Encoding.UTF8.GetString(found.Content.Span) : null;
        }
        catch (UnknownFormat)
        {
            return null; // Whatever it says, to be no witness is safe.
        }
    }
}
