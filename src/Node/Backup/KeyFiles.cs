using Microsoft.Win32.SafeHandles;
using Trefoil.Assertions.Service;
using Trefoil.Node.Context;

namespace Trefoil.Node.Backup;

/// <summary>Unnamed temporary files for a slot or record too large for one call. Thread-safe.</summary>
/// <remarks>Idle files are dropped, as is the oldest when there are too many. The client then starts over.</remarks>
internal sealed class KeyFiles : IDisposable
{
    private const int MaxFiles = 8;

    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, (SafeFileHandle Handle, long UsedAt)> _files = [];
    private readonly string _directory;
    private readonly TimeProvider _time;
    private readonly ITimer _sweep;
    private ulong _lastId;

    public KeyFiles(string directory, TimeProvider time)
    {
        // Ids start at the current time, so an id from before a restart matches no file.
        (_directory, _time, _lastId) = (directory, time, (ulong)time.GetUtcNow().UtcTicks);
        _sweep = time.CreateTimer(_ => DropIdle(Idle), null, Idle / 5, Idle / 5);
    }

    public ulong Create()
    {
        lock (_lock)
        {
            if (_files.Count == MaxFiles)
            {
                Drop(_files.MinBy(file => file.Value.UsedAt).Key);
            }

            var path = Path.Combine(_directory, "backup.tmp");
            var handle = Guarded(() => File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.Delete));
            _files[++_lastId] = (handle, _time.GetTimestamp());
            File.Delete(path);
            return _lastId;
        }
    }

    public long LengthOf(ulong id) => Guarded(() => RandomAccess.GetLength(Use(id)));

    public void Write(ulong id, long offset, ReadOnlyMemory<byte> bytes) => Guarded(() =>
    {
        RandomAccess.Write(Use(id), bytes.Span, offset);
        return true;
    });

    /// <summary>Fills <paramref name="target"/>, which must not extend past the end of the file.</summary>
    public void Read(ulong id, long offset, Memory<byte> target)
    {
        while (!target.IsEmpty)
        {
            var count = Guarded(() => RandomAccess.Read(Use(id), target.Span, offset));
            offset += count;
            target = count > 0 ? target[count..] : throw Gone();
        }
    }

    public void Drop(ulong id)
    {
        lock (_lock)
        {
            if (_files.Remove(id, out var file))
            {
                file.Handle.Dispose();
            }
        }
    }

    public void Dispose()
    {
        _sweep.Dispose();
        DropIdle(TimeSpan.Zero);
    }

    private static BackupRefusal Gone() => BackupRefusal.Busy("the temporary file of a large slot has expired");

    private static T Guarded<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (ObjectDisposedException)
        {
            throw Gone();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new BackupRefusal(
                ProblemCodes.Internal, $"a large slot needs a temporary file in data_dir: {error.Message}");
        }
    }

    private SafeFileHandle Use(ulong id)
    {
        lock (_lock)
        {
            var handle = _files.TryGetValue(id, out var file) ? file.Handle : throw Gone();
            _files[id] = (handle, _time.GetTimestamp());
            return handle;
        }
    }

    private void DropIdle(TimeSpan idle)
    {
        lock (_lock)
        {
            foreach (var (id, _) in _files.Where(file => _time.GetElapsedTime(file.Value.UsedAt) >= idle).ToArray())
            {
                Drop(id);
            }
        }
    }
}
