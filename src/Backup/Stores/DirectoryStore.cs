using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Trefoil.Storage.Files;

namespace Trefoil.Backup.Stores;

/// <summary>One file per object, readable only by the owner. The directory is made by the first write.</summary>
/// <remarks>A file is written and synced in <c>.tmp/</c> and then given its name, so no reader sees a part of it.</remarks>
internal sealed class DirectoryStore(string path, TimeProvider time) : IObjectStore
{
    /// <summary>A temporary file of this age belongs to a process that was killed.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, bool> _durableFolders = [];
    private volatile bool _wasFound;
    private int _swept;

    public string Location { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    public bool HasKeptDeleted => false;

    private string Temporaries => Path.Combine(Location, ".tmp");

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RunAsync("write", ObjectStores.Checked(name), file => Create(file, content.Span, replaces: false), cancellation);

    public Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RunAsync("write", ObjectStores.Checked(name), file => Create(file, content.Span, replaces: true), cancellation);

    public async Task<bool> ExistsAsync(string name, CancellationToken cancellation) => await RunAsync(
        "find", ObjectStores.Checked(name), file => UnlessMissing<object>(() => File.GetAttributes(file)), cancellation)
        is not null;

    /// <summary>A file server tells its time by stamping a file. A read-only directory has only this machine's.</summary>
    public Task<DateTimeOffset> NowAsync(CancellationToken cancellation) => Task.Run(
        () =>
        {
            try
            {
                using var probe = File.OpenHandle(
                    Path.Combine(Temporaries, Path.GetRandomFileName()), FileMode.CreateNew, FileAccess.Write,
                    options: FileOptions.DeleteOnClose);
                return File.GetLastWriteTimeUtc(probe);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                return time.GetUtcNow();
            }
        },
        cancellation);

    public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
        RunAsync("read", ObjectStores.Checked(name), file => UnlessMissing(() => File.ReadAllBytes(file)), cancellation);

    public async IAsyncEnumerable<StoredObject> ListAsync(string folder, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var folders = new Stack<string>([ObjectStores.CheckedFolder(folder)]);
        while (folders.TryPop(out var next))
        {
            foreach (var entry in await RunAsync("list", next, EntriesOf, cancellation))
            {
                if (entry is FileInfo file)
                {
                    yield return new StoredObject(next + file.Name, file.Length, file.LastWriteTimeUtc);
                }
                else
                {
                    folders.Push($"{next}{entry.Name}/");
                }
            }
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        RunAsync("delete", ObjectStores.Checked(name), file => UnlessMissing(() => Delete(file)), cancellation);

    public void Dispose()
    {
    }

    private static void WriteSynced(string file, ReadOnlySpan<byte> content)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var stream = new FileStream(file, options);
        stream.Write(content);
        FileSync.Data(stream.SafeFileHandle, file);
    }

    /// <summary>The HResult of an I/O error is the errno on Unix, and holds the Win32 code on Windows.</summary>
    private static string ReasonOf(Exception error) => (error, (uint)error.HResult) switch
    {
        (UnauthorizedAccessException, _) => "permission denied. Check the owner and mode of the directory.",
        (_, 28 or 0x80070027 or 0x80070070) => "the disk is full. Free space on it, or prune old backups.",
        (_, 30 or 0x80070013) => "the file system is read-only.",
        _ => error.Message,
    };

    /// <summary>Synced, or a power failure could bring back a manifest whose data was deleted after it.</summary>
    private string Delete(string file)
    {
        File.Delete(file);
        var folder = Path.GetDirectoryName(file)!;
        try
        {
            FileSync.Directory(folder);
        }
        catch (IOException) when (!Directory.Exists(folder))
        {
            RefuseIfGone();
        }

        // An archive leaves an empty folder for each thousand segments. Those at the top stay, since a full disk needs them.
        if (Path.GetDirectoryName(folder)?.Length > Location.Length)
        {
            try
            {
                Directory.Delete(folder);
            }
            catch (IOException)
            {
                // It has other files.
            }
        }

        return file;
    }

    private bool Create(string file, ReadOnlySpan<byte> content, bool replaces)
    {
        var folder = Path.GetDirectoryName(file)!;
        RefuseIfGone();
        MakeFolder(folder);
        var created = false;
        if (replaces || !File.Exists(file))
        {
            MakeFolder(Temporaries);
            var temporary = Path.Combine(Temporaries, Path.GetRandomFileName());
            try
            {
                WriteSynced(temporary, content);
                SweepOnce(newest: temporary);
                created = Publish(temporary, file);
                if (replaces && !created)
                {
                    File.Move(temporary, file, overwrite: true);
                }
            }
            finally
            {
                if (File.Exists(temporary))
                {
                    File.Delete(temporary);
                }
            }
        }

        // Also for a file that was there: its writer may have died before this step, and the caller relies on it now.
        FileSync.Directory(folder);
        _wasFound = true;
        return created;
    }

    private bool Publish(string temporary, string file)
    {
        try
        {
            return ExclusiveRename.Try(temporary, file);
        }
        catch (IOException error) when (error is DirectoryNotFoundException or FileNotFoundException && File.Exists(temporary))
        {
            MakeFolder(Path.GetDirectoryName(file)!); // a delete found it empty meanwhile
            return ExclusiveRename.Try(temporary, file);
        }
    }

    private void MakeFolder(string folder)
    {
        var isInside = folder.Length > Location.Length;
        if (Directory.Exists(folder) && (!isInside || _durableFolders.ContainsKey(folder)))
        {
            return;
        }

        var parent = Path.GetDirectoryName(folder) ?? throw new DirectoryNotFoundException($"There is no {folder}.");
        MakeFolder(parent);
        OwnerOnly.Create(folder);
        FileSync.Directory(parent);
        _durableFolders[folder] = true;
    }

    private void SweepOnce(string newest)
    {
        if (Interlocked.Exchange(ref _swept, 1) == 0)
        {
            var limit = File.GetLastWriteTimeUtc(newest) - Abandoned;
            foreach (var file in new DirectoryInfo(Temporaries).GetFiles().Where(file => file.LastWriteTimeUtc < limit))
            {
                file.Delete();
            }
        }
    }

    /// <summary><c>Exists</c> reads each entry's attributes, and leaves out one that has just been deleted.</summary>
    private FileSystemInfo[] EntriesOf(string folder) => UnlessMissing(() => new DirectoryInfo(folder).EnumerateFileSystemInfos()
        .Where(entry => ObjectStores.IsName(entry.Name) && entry.Name != "lost+found" && entry.Exists).ToArray()) ?? [];

    private T? UnlessMissing<T>(Func<T> step)
        where T : class
    {
        try
        {
            var result = step();
            _wasFound = _wasFound || Directory.Exists(Location);
            return result;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            RefuseIfGone();
            return null;
        }
    }

    /// <summary>A volume that was unmounted is an outage. It must not pass for an empty repository, or be made anew.</summary>
    private void RefuseIfGone()
    {
        if (File.Exists(Location))
        {
            throw new BackupFailure($"{Location} is a file. A repository is a directory.");
        }

        if (_wasFound && !Directory.Exists(Location))
        {
            throw new BackupFailure($"The directory {Location} is gone. Check that its volume is mounted.") { IsTransient = true };
        }
    }

    private Task<T> RunAsync<T>(string verb, string name, Func<string, T> step, CancellationToken cancellation) => Task.Run(
        () =>
        {
            var file = Path.Combine(Location, name.Replace('/', Path.DirectorySeparatorChar));
            try
            {
                return step(file);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                RefuseIfGone();
                throw new BackupFailure($"Cannot {verb} {file}: {ReasonOf(error)}", error);
            }
        },
        cancellation);
}
