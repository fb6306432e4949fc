using Microsoft.Win32.SafeHandles;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>A WAL record, its shard number, and its position among all changes (0 if from the backup).</summary>
internal readonly record struct SpilledRecord(int Shard, long Order, ReadOnlyMemory<byte> Bytes);

/// <summary>Groups records by slot, in memory at first and then in a file.</summary>
/// <remarks>One thread adds and may read; afterwards any thread may read.</remarks>
internal sealed class SlotSpill(string path, int memoryBytes, int slots = Tables.Count) : IDisposable
{
    private readonly ByteWriter?[] _buffers = new ByteWriter?[slots];
    private readonly List<(long Offset, int Length)>?[] _extents = new List<(long, int)>?[slots];
    private SafeFileHandle? _file;
    private long _fileBytes;
    private long _buffered;

    public bool Has(int slot) => _buffers[slot] is not null || _extents[slot] is not null;

    public void Add(int slot, int shard, long order, ReadOnlySpan<byte> record)
    {
        var buffer = _buffers[slot] ??= new ByteWriter();
        _buffered -= buffer.Length;
        buffer.Varint((ulong)shard);
        buffer.Varint((ulong)order);
        buffer.Bytes(record);
        _buffered += buffer.Length;
        if (_buffered >= memoryBytes)
        {
            Flush();
        }
    }

    /// <summary>Returns a slot's records in insertion order.</summary>
    public IEnumerable<SpilledRecord> Read(int slot)
    {
        foreach (var block in (_extents[slot] ?? []).Select(Load).Append(_buffers[slot]?.WrittenMemory ?? default))
        {
            for (var rest = block; !rest.IsEmpty;)
            {
                yield return Take(ref rest);
            }
        }
    }

    public void Dispose() => _file?.Dispose();

    private static SpilledRecord Take(ref ReadOnlyMemory<byte> rest)
    {
        var reader = new ByteReader(rest.Span);
        var (shard, order, length) = ((int)reader.Varint(), (long)reader.Varint(), reader.Bytes(int.MaxValue).Length);
        var record = rest.Slice(rest.Length - reader.Remaining - length, length);
        rest = rest[^reader.Remaining..];
        return new SpilledRecord(shard, order, record);
    }

    private ReadOnlyMemory<byte> Load((long Offset, int Length) extent)
    {
        var bytes = new byte[extent.Length];
        for (var at = 0; at < bytes.Length;)
        {
            var count = RandomAccess.Read(_file!, bytes.AsSpan(at), extent.Offset + at);
            at += count > 0 ? count : throw new BackupFailure($"The temporary file {path} was cut short.");
        }

        return bytes;
    }

    private void Flush()
    {
        var blocks = new List<ReadOnlyMemory<byte>>();
        var start = _fileBytes;
        for (var slot = 0; slot < slots; slot++)
        {
            if (_buffers[slot] is { } buffer)
            {
                blocks.Add(buffer.WrittenMemory);
                (_extents[slot] ??= []).Add((_fileBytes, buffer.Length));
                (_fileBytes, _buffers[slot]) = (_fileBytes + buffer.Length, null);
            }
        }

        try
        {
            _file ??= File.OpenHandle(
                path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, FileOptions.DeleteOnClose);
            RandomAccess.Write(_file, blocks, start);
            _buffered = 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new BackupFailure(
                $"The temporary file {path} cannot be written: {error.Message} Make room there.", error);
        }
    }
}
