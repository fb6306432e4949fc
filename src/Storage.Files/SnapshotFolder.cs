using System.Collections.Concurrent;

namespace Trefoil.Storage.Files;

/// <summary>A snapshot file, and the temporary files that may replace it. Thread-safe.</summary>
/// <remarks>A file that was replaced stays readable until it is closed.</remarks>
internal sealed class SnapshotFolder(IDisk disk, string path) : IDisposable
{
    private const string Unfinished = ".part";
    private const int FreeBytes = 8 << 20;

    private readonly ConcurrentDictionary<Handle, bool> _open = [];
    private readonly string _directory = Path.GetDirectoryName(path) ?? "";
    private readonly string _aside = $"{path}.replaced";
    private long _serial;
    private volatile bool _isDisposed;

    /// <summary>Part of each temporary name, for a path that several writers may have.</summary>
    public string Tag { get; init; } = "";

    /// <summary>Undoes what a crash has interrupted.</summary>
    public void Recover()
    {
        if (disk.Exists(_aside) && !disk.Exists(path))
        {
            disk.Rename(_aside, path);
        }

        // The last process may have been killed before its renaming was durable.
        disk.SyncDirectory(_directory);
        disk.Delete(_aside);
        foreach (var name in disk.List(_directory).Where(name => name.EndsWith(Unfinished, StringComparison.Ordinal)))
        {
            disk.Delete($"{_directory}/{name}");
        }
    }

    /// <summary>Opens and checks the snapshot; null if there is none.</summary>
    public (StoredSnapshot? Snapshot, string? Refusal) Open() =>
        disk.Exists(path) ? SnapshotFile.Open(Track(path, create: false)) : default;

    public RaftSnapshotWriter Create(StoredSnapshot head)
    {
        var file = Track($"{path}.{Tag}{Interlocked.Increment(ref _serial)}{Unfinished}", create: true);
        file.Content.Truncate(0);
        return new(file, head);
    }

    /// <summary>Makes a finished file the snapshot; durable on return.</summary>
    public void Publish(SnapshotData data)
    {
        // Windows renames a file that is open, but does not replace it.
        var old = _open.Keys.FirstOrDefault(file => file.Path == path && !file.IsReplaced);
        if (old is not null)
        {
            disk.Rename(path, _aside);
            disk.SyncDirectory(_directory);
        }

        disk.Rename(data.File.Path, path);
        data.File.Path = path;
        disk.SyncDirectory(_directory);
        if (old is not null)
        {
            disk.Delete(_aside);
            old.IsReplaced = true;
        }
    }

    /// <summary>Closes all files, so that threads that still use one fail.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        foreach (var file in _open.Keys)
        {
            file.Dispose();
        }
    }

    private Handle Track(string name, bool create)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var file = new Handle(disk.Open(name, create), Close) { Path = name };
        _open[file] = true;
        return file;
    }

    private void Close(Handle file)
    {
        if (!_open.TryRemove(file, out _))
        {
            return;
        }

        using var content = file.Content;
        try
        {
            if (file.Path != path)
            {
                disk.Delete(file.Path);
            }

            // Freeing a gigabyte at once can hold up every sync on the disk for a second.
            while (file.IsReplaced && !_isDisposed && content.Length > FreeBytes)
            {
                content.Truncate(content.Length - FreeBytes);
                content.Sync();
            }
        }
        catch (IOException)
        {
            // Closing frees a replaced file, and the next start deletes an unfinished one.
        }
    }

    /// <summary>An open file. Disposing it deletes it, unless it was published.</summary>
    internal sealed class Handle(IDiskFile content, Action<Handle> close) : IDisposable
    {
        public IDiskFile Content => content;

        public required string Path { get; set; }

        public bool IsReplaced { get; set; }

        public void Dispose() => close(this);
    }
}
