using System.Globalization;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>A run of consecutive records in a part.</summary>
/// <param name="Records">The number of records.</param>
/// <param name="Section">The slots that they belong to; null if the copy was interrupted and they are ignored.</param>
/// <param name="IsServed">Whether clients saw this data: the owner's keys, or those already moved to an importer. Other
/// runs are only the base for a shard's archived changes.</param>
internal sealed record PartRun(long Records, SlotSection? Section, bool IsServed);

/// <summary>The format of a part, which holds 256 slots, the catalog, or one additional database.</summary>
/// <remarks>A record is a version (1) and a WAL record of a plain <c>SlotCopy</c>. The note is a version (1) and for
/// each run: the number of records (varint), a kind (0 interrupted, 1 other, 2 served) and, unless interrupted, a
/// <see cref="SlotSection"/>.</remarks>
internal static class PartNote
{
    public const byte Version = 1;

    private const int Slots = 256;

    /// <summary>The parts that every backup has.</summary>
    public static SlotRange[] OfSlots { get; } =
        [.. Enumerable.Range(0, HashSlot.Count / Slots).Select(at => new SlotRange(at * Slots, ((at + 1) * Slots) - 1))];

    /// <summary>Has a run for each shard. Backups from before functions lack it.</summary>
    public static SlotRange Catalog { get; } = new(Tables.Catalog, Tables.Catalog);

    /// <summary>The parts of physical databases 1 to 15, which only a standalone backup has.</summary>
    public static SlotRange[] OfDatabases { get; } =
        [.. Enumerable.Range(Tables.Catalog + 1, Tables.Databases - 1).Select(at => new SlotRange(at, at))];

    public static string NameOf(SlotRange tables) => tables.Start.ToString("d5", CultureInfo.InvariantCulture);

    public static ReadOnlyMemory<byte> Write(IEnumerable<PartRun> runs)
    {
        var note = new ByteWriter();
        note.Byte(Version);
        foreach (var run in runs)
        {
            note.Varint((ulong)run.Records);
            note.Byte((byte)(run.Section is null ? 0 : run.IsServed ? 2 : 1));
            run.Section?.Write(note);
        }

        return note.WrittenMemory;
    }

    public static List<PartRun> Read(ReadOnlySpan<byte> note)
    {
        var reader = new ByteReader(note);
        var runs = new List<PartRun>();
        KeyMessages.RequireStored(reader.Byte() == Version);
        while (!reader.Ended)
        {
            var (records, kind) = ((long)reader.Varint(), reader.Byte());
            runs.Add(new PartRun(records, kind == 0 ? null : SlotSection.Read(ref reader), kind == 2));
            KeyMessages.RequireStored(!reader.Failed && records >= 0 && kind <= 2);
        }

        return runs;
    }
}
