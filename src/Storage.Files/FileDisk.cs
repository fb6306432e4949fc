using Microsoft.Win32.SafeHandles;

namespace Trefoil.Storage.Files;

/// <summary>The real disk, below one root directory.</summary>
/// <remarks>The directories that it creates and the files that it opens to write are private to their owner.</remarks>
internal sealed class FileDisk : IDisk
{
    private readonly string _root;
    private readonly string _below; // how the paths in it begin

    /// <summary>Creates the root directory if it is missing.</summary>
    public FileDisk(string root)
    {
        _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
        _below = Path.EndsInDirectorySeparator(_root) ? _root : _root + Path.DirectorySeparatorChar;
        OwnerOnly.Create(_root);
        Expected = new(Exists);
    }

    /// <summary>How files are opened. Reading alone also works on a read-only volume.</summary>
    internal FileAccess Access { get; init; } = FileAccess.ReadWrite;

    /// <summary>Told the path and the duration of each sync of a file, on the thread that synced.</summary>
    internal Action<string, TimeSpan>? Synced { get; set; }

    /// <summary>Writes, syncs and changes of names that have not returned.</summary>
    internal PendingCalls Pending { get; } = new();

    internal ExpectedFiles Expected { get; }

    /// <summary>Told a missing directory before a change in it, which fails unless this creates it.</summary>
    internal Action<string>? DirectoryMissing { get; set; }

    /// <inheritdoc/>
    public IDiskFile Open(string path, bool create)
    {
        using var call = Pending.Begin(path);
        if (create)
        {
            NoticeIfMissing(DirectoryOf(path));
        }

        var mode = create ? FileMode.OpenOrCreate : FileMode.Open;
        var handle = File.OpenHandle(Full(path), mode, Access, FileShare.ReadWrite | FileShare.Delete);
        if (Access != FileAccess.Read)
        {
            OwnerOnly.Close(handle);
        }

        Expected.Add(path);
        return new OpenFile(this, path, handle);
    }

    /// <inheritdoc/>
    public bool Exists(string path) => File.Exists(Full(path));

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory)
    {
        var full = Full(directory);
        if (!Directory.Exists(full))
        {
            return [];
        }

        var names = Array.ConvertAll(Directory.GetFiles(full), path => Path.GetFileName(path)!);
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public void Delete(string path)
    {
        NoticeIfMissing(DirectoryOf(path));
        Expected.Remove(path, () => OpenFiles.Outwait(() => File.Delete(Full(path))));
    }

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        // Freeing the blocks of a large target takes time on a healthy disk too.
        using var call = Pending.Begin(to, new FileInfo(Full(to)) is { Exists: true } target ? target.Length : 0);
        Expected.Remove(from, () => OpenFiles.Outwait(() => File.Move(Full(from), Full(to), overwrite: true)));
        Expected.Add(to);
    }

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        var full = Full(path);
        if (Directory.Exists(full))
        {
            return;
        }

        // Each new name is durable only once its parent is synced.
        var parent = DirectoryOf(path);
        if (parent.Length > 0)
        {
            CreateDirectory(parent);
        }

        OwnerOnly.Create(full);
        SyncDirectory(parent);
    }

    /// <inheritdoc/>
    public void SyncDirectory(string directory)
    {
        using var call = Pending.Begin(directory);
        NoticeIfMissing(directory);
        FileSync.Directory(Full(directory));
    }

    private static string DirectoryOf(string path) => Path.GetDirectoryName(path.TrimEnd('/')) ?? "";

    private void NoticeIfMissing(string directory)
    {
        if (DirectoryMissing is { } notice && !Directory.Exists(Full(directory)))
        {
            notice(directory);
        }
    }

    private string Full(string path)
    {
        var full = Path.GetFullPath(Path.Combine(_root, path));
        return full == _root || full.StartsWith(_below, StringComparison.Ordinal)
            ? full
            : throw new ArgumentException($"The path '{path}' leads out of the disk's root.", nameof(path));
    }

    private sealed class OpenFile(FileDisk disk, string path, SafeFileHandle handle) : IDiskFile
    {
        private readonly string _fullPath = disk.Full(path);
        private long _unsynced;

        public long Length => RandomAccess.GetLength(handle);

        public int Read(long offset, Span<byte> destination)
        {
            var total = 0;
            while (total < destination.Length)
            {
                var count = RandomAccess.Read(handle, destination[total..], offset + total);
                if (count == 0)
                {
                    break;
                }

                total += count;
            }

            return total;
        }

        public void Write(long offset, ReadOnlySpan<byte> source)
        {
            using var call = disk.Pending.Begin(path, source.Length);
            RandomAccess.Write(handle, source, offset);
            Interlocked.Add(ref _unsynced, source.Length);
        }

        public void Truncate(long length) => RandomAccess.SetLength(handle, length);

        public void Sync()
        {
            var began = TimeProvider.System.GetTimestamp();
            using (disk.Pending.Begin(path, Interlocked.Exchange(ref _unsynced, 0)))
            {
                FileSync.Data(handle, _fullPath);
            }

            disk.Synced?.Invoke(path, TimeProvider.System.GetElapsedTime(began));
        }

        public void Dispose() => handle.Dispose();
    }
}
