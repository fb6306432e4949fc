using System.Security.Cryptography;
using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

/// <summary>The files of one checkpoint, with their lengths.</summary>
internal sealed record CheckpointFiles(ulong Id, IReadOnlyDictionary<string, long> Lengths);

/// <summary>Keeps a checkpoint of a store while peers copy it. Thread-safe.</summary>
/// <remarks>
/// It is made of hard links, which keep tables that the store has replaced. So it goes when nobody reads it any more,
/// and when the disk is short of room.
/// </remarks>
internal sealed class StoreCheckpoint : IDisposable
{
    /// <summary>It expires when nobody has read it for so long.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly RocksStore _store;
    private readonly string _directory;
    private readonly DiskRoom _room;
    private readonly TimeProvider _time;
    private volatile CheckpointFiles? _files;
    private long _usedAt;
    private bool _isDisposed;

    /// <param name="store">It must stay open until this is disposed.</param>
    /// <param name="room">Of its disk.</param>
    /// <param name="time">For the expiry.</param>
    public StoreCheckpoint(RocksStore store, DiskRoom room, TimeProvider time)
    {
        (_store, _directory, _room, _time) = (store, DirectoryFor(store.Location), room, time);
        room.Measured += Expire;
    }

    /// <summary>About the size that a checkpoint would have.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return _isDisposed ? 0 : _store.LiveBytes;
            }
        }
    }

    /// <summary>Deletes what a crash has left beside a store, whether that is opened or not.</summary>
    public static void Clean(string storeDirectory) => Delete(DirectoryFor(storeDirectory));

    /// <summary>The checkpoint that exists, or a new one. Null if none can be made.</summary>
    public CheckpointFiles? Take()
    {
        lock (_gate)
        {
            _usedAt = _time.GetTimestamp();
            if (_files is null && !_isDisposed && _room.Level == DiskLevel.Ample && _store.TryCheckpoint(_directory))
            {
                var files = new DirectoryInfo(_directory).GetFiles();
                var id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
                _files = new(id, files.ToDictionary(file => file.Name, file => file.Length));
            }

            return _files;
        }
    }

    /// <summary>Reads as much of a file as fits. Null if that checkpoint is gone, or has no such part.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public int? Read(ulong id, string name, long offset, Span<byte> into)
    {
        lock (_gate)
        {
            if (_files?.Id != id || offset < 0 || offset > _files.Lengths.GetValueOrDefault(name, -1))
            {
                return null;
            }

            _usedAt = _time.GetTimestamp();
            var path = Path.Combine(_directory, name);
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return RandomAccess.Read(file, into, offset);
        }
    }

    /// <summary>Deletes the checkpoint, if there is one. Copies of it then fail.</summary>
    /// <exception cref="IOException">Its files may still be there.</exception>
    public void Discard()
    {
        lock (_gate)
        {
            Delete(_directory);
            _files = null;
        }
    }

    public void Dispose()
    {
        _room.Measured -= Expire;
        lock (_gate)
        {
            _isDisposed = true;
        }

        Expire();
    }

    private static string DirectoryFor(string storeDirectory) => storeDirectory + ".checkpoint";

    /// <summary>RocksDB makes it under a temporary name.</summary>
    private static void Delete(string directory)
    {
        foreach (var each in ((string[])[directory, directory + ".tmp"]).Where(Directory.Exists))
        {
            Directory.Delete(each, recursive: true);
        }
    }

    private void Expire()
    {
        var isUnused = _isDisposed || _time.GetElapsedTime(Volatile.Read(ref _usedAt)) >= Lifetime;
        try
        {
            if (_files is not null && (isUnused || _room.Level > DiskLevel.Ample))
            {
                Discard();
            }
        }
        catch (IOException)
        {
            // The next measurement or start tries again.
        }
    }
}
