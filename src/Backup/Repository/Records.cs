using Trefoil.Primitives;

namespace Trefoil.Backup.Repository;

/// <summary>A run of records, each after its length in LEB128, as <see cref="ByteWriter.Bytes"/> writes them.</summary>
internal static class Records
{
    public static IEnumerable<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> run, string where)
    {
        while (!run.IsEmpty)
        {
            var reader = new ByteReader(run.Span);
            var length = reader.Varint();
            if (reader.Failed || length > (ulong)reader.Remaining)
            {
                throw Faults.Damaged(where, "a record is cut off");
            }

            var record = run.Slice(run.Length - reader.Remaining, (int)length);
            run = run[^(reader.Remaining - record.Length)..];
            yield return record;
        }
    }
}
