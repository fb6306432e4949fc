using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Reads the log of a standalone cluster, each record once and in order, from whichever node is its primary.
/// It fails rather than leave one out.</summary>
internal sealed class KeyTail(IClusterLink link, TimeProvider time)
{
    private readonly KeyChanges _changes = new(link, time);

    /// <summary>The place behind every write that has been acknowledged.</summary>
    public async Task<LogPlace> EndAsync(CancellationToken cancellation) =>
        (await StepAsync(null, cancellation)).Place;

    /// <summary>The next records, and the place behind them.</summary>
    public async Task<(List<ReadOnlyMemory<byte>> Records, LogPlace Place)> ReadAsync(
        LogPlace after, CancellationToken cancellation)
    {
        var step = await StepAsync(after, cancellation);
        if (step.Gap is { } gap)
        {
            throw new BackupFailure($"The next writes cannot be read, for the {gap.Reason}.");
        }

        var records = step.Record.IsEmpty ? [] : RecordsIn(step.Record);
        KeyMessages.RequireAnswer(after.Lsn + (ulong)records.Count == step.Place.Lsn);
        return (records, step.Place);
    }

    private static NodeRecord OwnerIn(Topology topology) => !topology.IsStandalone()
        ? throw new BackupFailure("The cluster is sharded, and only a standalone cluster can be followed. "
            + "Stop its writers, and export it to a file.")
        : topology.OwnerOf(0) ?? throw new BackupFailure("The keys have no primary.") { IsTransient = true };

    private static List<ReadOnlyMemory<byte>> RecordsIn(ReadOnlyMemory<byte> changes)
    {
        var records = new List<ReadOnlyMemory<byte>>();
        var reader = new ByteReader(changes.Span);
        KeyMessages.RequireAnswer(reader.Byte() == ChangeRecord.Version);
        _ = (reader.Node(), reader.Varint(), reader.Varint());
        while (!reader.Ended)
        {
            switch ((ChangeEntry)reader.Byte())
            {
                case ChangeEntry.Record:
                    var length = reader.Bytes(int.MaxValue).Length;
                    records.Add(changes.Slice(changes.Length - reader.Remaining - length, length));
                    break;
                case ChangeEntry.Time:
                    reader.Varint();
                    break;
                case ChangeEntry.Slots:
                    _ = (reader.Varint(), reader.Bytes(int.MaxValue).Length);
                    break;
                case ChangeEntry.Unknown:
                    // It is about the times and owners of slots. No record is missing.
                    _ = (reader.Varint(), reader.Varint());
                    break;
                default:
                    reader.Fail();
                    break;
            }

            KeyMessages.RequireAnswer(!reader.Failed);
        }

        return records;
    }

    private Task<ShardStep> StepAsync(LogPlace? after, CancellationToken cancellation) => link.RetryAsync(
        topology =>
        {
            var owner = OwnerIn(topology);
            var place = after ?? new LogPlace(KeyCallNames.ShardOf(owner), LogStart.Now);
            return _changes.AskAsync(topology, owner, place, KeyChanges.BatchBytes, cancellation);
        },
        cancellation);
}
