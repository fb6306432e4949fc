namespace Trefoil.Cli.Input;

/// <summary>A queue of bytes on disk, between a source that must not wait and a target that may be slow.</summary>
/// <remarks>One writer and one reader. Files that were read are closed, which frees their space.</remarks>
internal sealed class Spool(string directory, int fileBytes = 64 << 20) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Queue<FileStream> _files = [];
    private readonly SemaphoreSlim _written = new(0, 1);
    private FileStream? _last;
    private long _writeAt;
    private long _readAt;

    /// <summary>Creates a file that only this user can read and that is deleted however the process ends.</summary>
    public static FileStream CreateFile(string directory)
    {
        var path = Path.Combine(directory, "trefoil-import-" + Path.GetRandomFileName());
        var options =
            new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new(path, options);
        }

        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (_last is null || _writeAt >= fileBytes)
            {
                _files.Enqueue(_last = CreateFile(directory));
                _writeAt = 0;
            }

            RandomAccess.Write(_last.SafeFileHandle, bytes, _writeAt);
            _writeAt += bytes.Length;
            if (_written.CurrentCount == 0)
            {
                _written.Release();
            }
        }
    }

    /// <summary>The next bytes; 0 if there are none yet.</summary>
    public int Read(Span<byte> into)
    {
        lock (_gate)
        {
            while (_files.TryPeek(out var first))
            {
                var count = RandomAccess.Read(first.SafeFileHandle, into, _readAt);
                _readAt += count;
                if (count > 0 || first == _last)
                {
                    return count;
                }

                _files.Dequeue().Dispose();
                _readAt = 0;
            }

            return 0;
        }
    }

    /// <summary>Returns when there may be more, or after the timeout.</summary>
    public void Wait(TimeSpan timeout, CancellationToken cancellation) => _written.Wait(timeout, cancellation);

    public void Dispose()
    {
        while (_files.TryDequeue(out var file))
        {
            file.Dispose();
        }

        _last?.Dispose();
        _written.Dispose();
    }
}
