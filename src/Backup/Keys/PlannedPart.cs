using System.Runtime.CompilerServices;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>A part's tables and their backup data, which is absent if the source cluster lacked them.</summary>
internal sealed record PlannedPart(SnapshotPart? Stored, SlotRange Tables, List<PartRun> Runs)
{
    /// <summary>The stored WAL records. Each is valid until the next is read.</summary>
    public async IAsyncEnumerable<(int Slot, PartRun Run, ReadOnlyMemory<byte> Record)> ReadAsync(
        IRestoreSource source, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (run, left) = (-1, 0L);
        await foreach (var stored in Stored is null
            ? AsyncEnumerable.Empty<ReadOnlyMemory<byte>>() : source.ReadAsync(Stored, cancellation))
        {
            for (; left == 0; left = Runs[run].Records)
            {
                KeyMessages.RequireStored(++run < Runs.Count);
            }

            left--;
            yield return (SlotOf(stored.Span), Runs[run], stored[1..]);
        }

        KeyMessages.RequireStored(left == 0 && Runs.Skip(run + 1).All(rest => rest.Records == 0));
    }

    private int SlotOf(ReadOnlySpan<byte> stored)
    {
        var reader = new ByteReader(stored);
        var (version, slot) = (reader.Byte(), reader.UInt16());
        KeyMessages.RequireStored(
            !reader.Failed && version == PartNote.Version && slot >= Tables.Start && slot <= Tables.End);
        return slot;
    }
}
