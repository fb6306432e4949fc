using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

/// <summary>
/// Turns the files of a peer's <see cref="StoreCheckpoint"/> into a store and an empty WAL. One owner.
/// </summary>
/// <remarks>
/// Renaming the directory is the last step. Until then there is no store, and <see cref="Discard"/> undoes everything,
/// also after a crash. Each method throws <see cref="IOException"/> if the disk fails.
/// </remarks>
/// <param name="dataDir">The node's directory.</param>
/// <param name="store">The store's directory below it.</param>
/// <param name="log">That of its WAL.</param>
internal sealed class IncomingStore(string dataDir, string store, string log) : IDisposable
{
    /// <summary>A longer sync would hold up those of the WALs on the same disk.</summary>
    private const int BytesPerSync = 4 << 20;

    private readonly FileDisk _disk = new(dataDir);
    private readonly string _incoming = store + ".incoming";
    private IDiskFile? _file;
    private long _length;

    /// <summary>Whether there is neither a store nor a WAL.</summary>
    public bool IsVacant => !Directory.Exists(Full(store)) && !Directory.Exists(Full(log));

    /// <summary>Ends the file before, and begins another.</summary>
    public void Begin(string name)
    {
        if (name is "" or "." or ".." || Path.GetFileName(name) != name)
        {
            throw new IOException($"'{name}' is not the name of a file");
        }

        EndFile();
        _disk.CreateDirectory(_incoming);
        (_file, _length) = (_disk.Open($"{_incoming}/{name}", create: true), 0);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _file!.Write(_length, bytes);
        _length += bytes.Length;
        if (_length % BytesPerSync < bytes.Length)
        {
            _file.Sync();
        }
    }

    /// <summary>Checks every block, and begins the WAL after the copy's last record.</summary>
    /// <param name="options">Those of the store, since RocksDB may begin a compaction.</param>
    /// <param name="clock">See <see cref="StoreOrigin.Clock"/>.</param>
    /// <exception cref="IOException">The copy is damaged or incomplete.</exception>
    public void Prepare(RocksOptions options, HybridTime clock)
    {
        EndFile();
        var lsn = Verify(options);
        new StoreOrigin(clock, lsn).Write(_disk, _incoming);
        var opened = Wal.Open(_disk, log, new(), (_, _, _) => { });
        using var wal = (opened as WalOpenResult.Opened)?.Wal ?? throw new IOException($"'{log}' is not empty");
        wal.Reset(lsn + 1);
    }

    /// <summary>Makes the prepared copy the store.</summary>
    public void Adopt()
    {
        Directory.Move(Full(_incoming), Full(store));
        _disk.SyncDirectory(ParentOf(store));
    }

    /// <summary>
    /// Deletes an unfinished copy, if there is one. Its WAL goes first, since only the copy explains that.
    /// </summary>
    public void Discard()
    {
        Dispose();
        if (!Directory.Exists(Full(_incoming)))
        {
            return;
        }

        if (!Directory.Exists(Full(store)) && Directory.Exists(Full(log)))
        {
            Directory.Delete(Full(log), recursive: true);
            _disk.SyncDirectory(ParentOf(log));
        }

        Directory.Delete(Full(_incoming), recursive: true);
        _disk.SyncDirectory(ParentOf(store));
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    private string Full(string path) => Path.Combine(dataDir, path);

    private void EndFile()
    {
        _file?.Sync();
        Dispose();
    }

    private ulong Verify(RocksOptions options)
    {
        using var copy = RocksStore.Open(Full(_incoming), options) switch
        {
            OrderedOpenResult.Opened opened => (RocksStore)opened.Store,
            OrderedOpenResult.Refused refused => throw new IOException(refused.Refusal),
            _ => throw new IOException("RocksDB cannot be loaded"),
        };
        copy.VerifyTables();
        return copy.AppliedLsn > 0 ? copy.AppliedLsn : throw new IOException("the copy has no records");
    }
}
