using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>Writes a <see cref="SnapshotFile"/> of any size in constant memory. One thread at a time.</summary>
/// <param name="file">A temporary file, which <see cref="Dispose"/> deletes unless it was finished.</param>
/// <param name="head">The snapshot without its data.</param>
internal sealed class RaftSnapshotWriter(SnapshotFolder.Handle file, StoredSnapshot head) : IDisposable
{
    /// <summary>A sync of the WAL may wait for all unsynced data on its file system, so there must be little.</summary>
    private const int SyncBytes = 2 << 20;

    private readonly int _start = SnapshotFile.Prefix(head, 0, 0).Length;
    private readonly ByteWriter _block = new();
    private readonly List<uint> _sums = [0];
    private long _written;
    private bool _isFinished;
    private bool _isWriting; // stays true after an error, which the caller may have swallowed

    public void Append(ReadOnlySpan<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(_isFinished, this);
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, SnapshotData.BlockBytes - _block.Length);
            _block.Raw(bytes[..count]);
            bytes = bytes[count..];
            if (_block.Length == SnapshotData.BlockBytes)
            {
                WriteBlock();
            }
        }
    }

    /// <summary>Syncs the file, which the result then owns.</summary>
    public SnapshotData Finish()
    {
        if (_block.Length > 0 || _isWriting)
        {
            WriteBlock();
        }

        file.Content.Write(0, SnapshotFile.Prefix(head, _written, _sums[^1]));
        file.Content.Sync();
        _isFinished = true;
        return new(file, _start, _written, _sums);
    }

    public void Dispose()
    {
        if (!_isFinished)
        {
            file.Dispose();
        }
    }

    private void WriteBlock()
    {
        if (_isWriting)
        {
            throw new DiskFailure($"An earlier write of the snapshot '{file.Path}' has failed.");
        }

        _isWriting = true;
        file.Content.Write(_start + _written, _block.Written);
        _sums.Add(Crc32C.Of(_block.Written, _sums[^1]));
        _written += _block.Length;
        _block.Clear();
        if (_written % SyncBytes == 0)
        {
            file.Content.Sync();
        }

        _isWriting = false;
    }
}
