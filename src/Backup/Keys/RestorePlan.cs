using System.Globalization;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>One shard's share of a slot: its copy in the backup, and its changes between two positions.</summary>
internal readonly record struct SlotSource(int Shard, PartRun? Run, long From = 0, long To = long.MaxValue);

/// <summary>Determines which records make up each slot at the restore point.</summary>
/// <remarks>Each shard's log is replayed on that shard's own copy, so migration records need no special handling. A
/// slot then consists of its newest owner's keys and those that <c>MIGRATE</c> had moved from there.</remarks>
internal sealed class RestorePlan(IRestoreSource source) : IDisposable
{
    private const int SpillBytes = 16 << 20;

    private readonly Dictionary<NodeId, ShardHistory> _shards = [];
    private long _order;

    /// <summary>The parts that hold keys: the slots first, then the additional databases.</summary>
    public List<PlannedPart> Parts { get; } = [];

    public PlannedPart Catalog { get; private set; } = null!;

    public SlotSpill Changes { get; } = new(Path.Combine(source.Scratch, "key-changes"), SpillBytes);

    public MovedValues Moved { get; private set; } = null!;

    /// <summary>Indexed by table. If two sources have the same key, the first wins.</summary>
    public SlotSource[][] Sources { get; } = new SlotSource[Tables.Count][];

    /// <summary>The shard with the keys of a standalone cluster, and the last record that its backup has.</summary>
    public (NodeId Shard, LogPosition End) OnlyShard => _shards
        .Where(shard => shard.Value.Slots[0].Role == SlotRole.Owner).Select(shard => (shard.Key, shard.Value.BackupEnd))
        .First();

    public async Task ReadAsync(CancellationToken cancellation)
    {
        var stored = source.Parts.ToDictionary(part => part.Name);
        Parts.AddRange(PartNote.OfSlots.Concat(PartNote.OfDatabases).Select(tables => Take(stored, tables)));
        Catalog = Take(stored, PartNote.Catalog);
        stored.Remove(LogCopy.PartName, out var log);
        KeyMessages.RequireStored(stored.Count == 0);
        if (log is not null)
        {
            await foreach (var record in source.ReadAsync(log, cancellation))
            {
                Follow(record.Span, untilMs: null);
            }
        }

        if (source.UntilMs is { } untilMs)
        {
            await foreach (var record in source.ReadChangesAsync(cancellation))
            {
                Follow(record.Span, untilMs);
            }
        }

        for (var table = 0; table < Tables.Count; table++)
        {
            Sources[table] = table == Tables.Catalog ? Catalogs()
                : source.UntilMs is null && log is null ? Served(table) : AtRestorePoint(table);
        }

        await FindMovedValuesAsync(cancellation);
    }

    public void Dispose()
    {
        Changes.Dispose();
        Moved?.Dispose();
    }

    private static string TimeOf(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, 1L << 47))
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private async Task FindMovedValuesAsync(CancellationToken cancellation)
    {
        Moved = new(Path.Combine(source.Scratch, "moved-values"), _shards.Values.Sum(shard => shard.Moves.Count));
        foreach (var shard in _shards.Values.Where(shard => shard.Moves.Count > 0))
        {
            if (shard.HasMissedValue)
            {
                throw new BackupFailure("The backup lacks a key that was renamed while it ran. Restore another one.");
            }

            using var sources = new MoveSources(source, shard, Changes, Moved);
            await sources.FindAsync(Parts, cancellation);
        }
    }

    private ShardHistory ShardOf(NodeId id) => _shards.TryGetValue(id, out var shard) ? shard
        : _shards[id] = new ShardHistory(_shards.Count) { EndsBeforeActs = source.EndsBeforeActs };

    private PlannedPart Take(Dictionary<string, SnapshotPart> stored, SlotRange tables)
    {
        KeyMessages.RequireStored(stored.Remove(PartNote.NameOf(tables), out var part) || !tables.IsValid);
        var runs = part is null ? [] : PartNote.Read(part.Note.Span);
        var needsAll = source.UntilMs is not null || tables == PartNote.Catalog;
        foreach (var run in runs.Where(run => run.Section is not null && (run.IsServed || needsAll)))
        {
            KeyMessages.RequireStored(run.Section!.First >= tables.Start && run.Section.Last <= tables.End);
            ShardOf(run.Section.Shard).Start(run);
        }

        return new PlannedPart(part, tables, runs);
    }

    /// <summary>The catalogs of all shards that own slots, ordered by first slot.</summary>
    private SlotSource[] Catalogs() =>
    [
        .. Sources.Take(HashSlot.Count).SelectMany(sources => sources.Take(1)).Select(owner => owner.Shard).Distinct()
            .Select(number => new SlotSource(
                number, _shards.Values.First(shard => shard.Number == number).Slots[Tables.Catalog].Run)),
    ];

    private void Follow(ReadOnlySpan<byte> record, long? untilMs)
    {
        var reader = new ChangeReader(record);
        ShardOf(reader.Shard).Follow(reader, untilMs, Changes, ref _order);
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
