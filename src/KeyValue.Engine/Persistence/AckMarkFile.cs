using System.Text;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Keeps the <see cref="AckMark"/> of the key-value WAL.</summary>
/// <remarks>The file exists unless the mark is <see cref="AckMark.Synced"/>. It names the page cache that holds the
/// unsynced records (<see cref="PageCache"/>). If it is empty or damaged, or a start finds another cache, they may be
/// gone.</remarks>
internal sealed class AckMarkFile(IDisk disk, string pageCache)
{
    public const string Path = KeyStorageOptions.LogDirectory + "/unsynced";

    private readonly Lock _gate = new();
    private bool _hasDiskFailed;
    private AckMark _mark = !disk.Exists(Path) ? AckMark.Synced
        : pageCache.Length > 0 && NameIn(disk) == pageCache ? AckMark.Unsynced
        : AckMark.Incomplete;

    /// <exception cref="IOException">The disk failed.</exception>
    public AckMark Mark
    {
        get => _mark;
        set
        {
            lock (_gate)
            {
                if (value == AckMark.Synced)
                {
                    disk.Delete(Path);
                    disk.SyncDirectory(KeyStorageOptions.LogDirectory);
                }
                else
                {
                    var isTrusted = value == AckMark.Unsynced && !_hasDiskFailed;
                    AtomicFile.Write(disk, Path, isTrusted ? Encoding.UTF8.GetBytes(pageCache) : []);
                }

                _mark = value;
            }
        }
    }

    /// <summary>Makes a mark that exists <see cref="AckMark.Incomplete"/> for whoever reads it next.</summary>
    /// <remarks>Emptying the file needs no room, and takes effect in this page cache even if the sync fails.</remarks>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void Distrust(IDisk disk)
    {
        if (disk.Exists(Path))
        {
            using var file = disk.Open(Path, create: false);
            file.Truncate(0);
            file.Sync();
        }
    }

    /// <summary>After a failed sync the kernel may drop unsynced records, so no start may trust them.</summary>
    /// <remarks>Any thread. It does what the disk still allows.</remarks>
    public void NoteDiskFailure()
    {
        lock (_gate)
        {
            _hasDiskFailed = true;
            try
            {
                Distrust(disk);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The next start still notices a torn tail, or another mount.
            }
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
