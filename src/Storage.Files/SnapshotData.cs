using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>The data of a Raft snapshot, which stays in its open file. Any thread may read it.</summary>
/// <remarks>Each read is checked, so that damage on this disk is not passed on to a peer or an export.</remarks>
/// <param name="file">Closed by the last <see cref="Dispose"/>.</param>
/// <param name="start">Where the data begins in the file.</param>
/// <param name="length">Its bytes.</param>
/// <param name="sums">The checksum of the data before each block, and last that of all data.</param>
internal sealed class SnapshotData(SnapshotFolder.Handle file, long start, long length, List<uint> sums) : IDisposable
{
    /// <summary>Below the size from which an array is a large object, which only a full collection frees.</summary>
    public const int BlockBytes = 64 << 10;

    private int _holders = 1;

    public long Length => length;

    public SnapshotFolder.Handle File => file;

    /// <summary>Keeps the file open until one more <see cref="Dispose"/>.</summary>
    public SnapshotData Hold()
    {
        Interlocked.Increment(ref _holders);
        return this;
    }

    /// <exception cref="IOException">The file is damaged.</exception>
    public ReadOnlyMemory<byte> Read(long offset, int count)
    {
        var skipped = (int)(offset % BlockBytes);
        var end = Math.Min(length, (offset + count + BlockBytes - 1) / BlockBytes * BlockBytes);
        var blocks = GC.AllocateUninitializedArray<byte>(checked((int)(end - offset + skipped)));
        ReadBlocks(offset - skipped, blocks);
        return blocks.AsMemory(skipped, count);
    }

    /// <summary>Reads whole blocks, of which the data's last may be short. Returns the number of bytes.</summary>
    /// <exception cref="IOException">The file is damaged.</exception>
    public int ReadBlocks(long offset, Span<byte> target)
    {
        target = target[..(int)Math.Min(target.Length, length - offset)];
        var before = sums[(int)(offset / BlockBytes)];
        var after = sums[(int)((offset + target.Length + BlockBytes - 1) / BlockBytes)];
        var isWhole = file.Content.Read(start + offset, target) == target.Length && Crc32C.Of(target, before) == after;
        return isWhole
            ? target.Length
            : throw new DiskFailure($"The snapshot '{file.Path}' is damaged near offset {offset}: suspect the disk.");
    }

    /// <summary><paramref name="beforeBlock"/> may throw to stop it.</summary>
    public void CopyTo(RaftSnapshotWriter target, long from, Action? beforeBlock = null)
    {
        var block = new byte[BlockBytes];
        for (var offset = from - (from % BlockBytes); offset < length; offset += BlockBytes)
        {
            beforeBlock?.Invoke();
            target.Append(block.AsSpan()[(int)Math.Max(0, from - offset)..ReadBlocks(offset, block)]);
        }
    }

    /// <summary>The last call may free a large file, which takes time.</summary>
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            file.Dispose();
        }
    }
}
