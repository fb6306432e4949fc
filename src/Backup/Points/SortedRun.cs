using Trefoil.Primitives;
using Trefoil.TimeSeries.Export;

namespace Trefoil.Backup.Points;

/// <summary>A temporary file of sorted records: for each its part and length as i32, then the <see cref="SeriesRecord"/>.</summary>
internal static class SortedRun
{
    private const int RecordBytes = 64 << 10;
    private const int ValueBytes = 16;
    private const int BufferBytes = 64 << 10;

    public static async Task WriteAsync(string path, IAsyncEnumerable<PlacedRecord> records, CancellationToken cancellation)
    {
        await using var file = new BinaryWriter(
            new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, BufferBytes));
        var (piece, writer) = (new SeriesRecord(), new ByteWriter());
        await foreach (var (part, record) in records.WithCancellation(cancellation))
        {
            cancellation.ThrowIfCancellationRequested();
            var (values, bytes) = (record.Values, 0L);
            piece.Name = record.Name;
            for (var i = 0; i < values.Count; i++)
            {
                piece.Values.Add(values[i]);
                bytes += ValueBytes + (values[i].Text?.Length ?? 0);
                if (i + 1 == values.Count || (bytes >= RecordBytes && values[i + 1].TimeNs != values[i].TimeNs))
                {
                    writer.Clear();
                    piece.Write(writer);
                    file.Write(part);
                    file.Write(writer.Length);
                    file.Write(writer.Written);
                    piece.Values.Clear();
                    bytes = 0;
                }
            }
        }
    }

    /// <summary>Deletes the file afterwards.</summary>
    public static IAsyncEnumerable<PlacedRecord> Read(string path) => Records(path).ToAsyncEnumerable();

    private static IEnumerable<PlacedRecord> Records(string path)
    {
        using var file = new BinaryReader(
            new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.None, BufferBytes, FileOptions.DeleteOnClose));
        var record = new SeriesRecord();
        for (var length = file.BaseStream.Length; file.BaseStream.Position < length;)
        {
            var part = file.ReadInt32();
            yield return record.TryRead(file.ReadBytes(file.ReadInt32()))
                ? new(part, record)
                : throw new BackupFailure($"The temporary file {path} is damaged. Run the restore again.");
        }
    }
}
