using System.Globalization;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Backup;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>One shard's share of a slot: its copy in the backup, and its changes between two places.</summary>
internal readonly record struct SlotSource(int Shard, PartRun? Run, long From = 0, long To = long.MaxValue);

/// <summary>Says which records make each slot at the restore point.</summary>
/// <remarks>
/// Each shard's log is replayed on that shard's own copy, so a migration's records need no special meaning. A slot is
/// then what its newest owner had, and the keys that <c>MIGRATE</c> had moved on from there.
/// </remarks>
internal sealed class RestorePlan(IRestoreSource source) : IDisposable
{
    private const int SpillBytes = 16 << 20;

    private readonly Dictionary<NodeId, ShardHistory> _shards = [];
    private long _order;

    public List<(SnapshotPart Part, int FirstSlot, List<PartRun> Runs)> Parts { get; } = [];

    public SlotSpill Changes { get; } = new(Path.Combine(source.Scratch, "key-changes"), SpillBytes);

    /// <summary>By slot. Of two sources with the same key, the first counts.</summary>
    public SlotSource[][] Sources { get; } = new SlotSource[HashSlot.Count][];

    public static string NameOf(int firstSlot) => firstSlot.ToString("d5", CultureInfo.InvariantCulture);

    public async Task ReadAsync(CancellationToken cancellation)
    {
        KeyMessages.RequireStored(source.Parts.Count == HashSlot.Count / PartNote.Slots);
        foreach (var part in source.Parts)
        {
            var (first, runs) = (Parts.Count * PartNote.Slots, PartNote.Read(part.Note.Span));
            KeyMessages.RequireStored(part.Name == NameOf(first));
            Parts.Add((part, first, runs));
            foreach (var run in runs.Where(run => run.Section is not null && (run.IsServed || source.UntilMs is not null)))
            {
                KeyMessages.RequireStored(run.Section!.First >= first && run.Section.Last < first + PartNote.Slots);
                ShardOf(run.Section.Shard).Start(run);
            }
        }

        if (source.UntilMs is { } untilMs)
        {
            await foreach (var record in source.ReadChangesAsync(cancellation))
            {
                Follow(record.Span, untilMs);
            }
        }

        for (var slot = 0; slot < HashSlot.Count; slot++)
        {
            Sources[slot] = source.UntilMs is null ? Served(slot) : AtRestorePoint(slot);
        }
    }

    public void Dispose() => Changes.Dispose();

    private static string TimeOf(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, 1L << 47))
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private ShardHistory ShardOf(NodeId id) =>
        _shards.TryGetValue(id, out var shard) ? shard : _shards[id] = new ShardHistory(_shards.Count);

    private void Follow(ReadOnlySpan<byte> record, long untilMs)
    {
        var reader = new ByteReader(record);
        KeyMessages.RequireStored(reader.Byte() == ChangeRecord.Version);
        ShardOf(reader.Node()).Follow(ref reader, untilMs, Changes, ref _order);
    }

    /// <summary>The owner was copied first, and so in the older topology.</summary>
    private SlotSource[] Served(int slot) =>
    [
        .. _shards.Values.Where(shard => shard.Slots[slot].Run is not null)
            .OrderBy(shard => shard.Slots[slot].Role).ThenBy(shard => shard.Slots[slot].OwnedVersion)
            .Select(shard => new SlotSource(shard.Number, shard.Slots[slot].Run)),
    ];

    private SlotSource[] AtRestorePoint(int slot)
    {
        var owner = _shards.Values.Where(shard => shard.Slots[slot].OwnedVersion > 0)
            .MaxBy(shard => shard.Slots[slot].OwnedVersion);
        var importers = _shards.Values.Where(shard => shard != owner && shard.Slots[slot].Role == SlotRole.Importer);
        return owner is null ? [] : [SourceOf(owner), .. importers.Select(SourceOf)];

        SlotSource SourceOf(ShardHistory shard)
        {
            if (shard.Unknown is var (fromMs, toMs))
            {
                throw new BackupFailure(
                    $"The archive does not say when the keys of slot {slot} changed between {TimeOf(fromMs)} and "
                    + $"{TimeOf(toMs)}: their node restarted or left before it was read. Restore to either of these times.");
            }

            var state = shard.Slots[slot];
            var (from, to) = shard == owner && state.Role != SlotRole.Owner ? state.AtLoss : (state.From, long.MaxValue);
            return new SlotSource(shard.Number, from == 0 ? state.Run : null, from, to);
        }
    }
}
