using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>What came of records that another node handed over.</summary>
/// <param name="Changed">How many were news.</param>
/// <param name="Newer">What is known here and counts instead of others.</param>
/// <param name="Errors">One for each that was not taken.</param>
internal sealed record TakenSchema(int Changed, IReadOnlyList<SchemaRecord> Newer, IReadOnlyList<string> Errors);

/// <summary>Answers for this node what a <see cref="SyncSession"/> over <see cref="SchemaRegisters"/> asks, its own and those of others. Any thread.</summary>
/// <param name="service">Where all of it is kept and followed.</param>
/// <param name="observe">Takes in when others said something, so that what is said and written here later stands above it.</param>
/// <param name="replaced">Told where values of this node are no longer shown.</param>
public sealed class SchemaAnswers(TimeSeriesService service, Action<HybridTime> observe, Action<ReplacedType> replaced)
{
    private static readonly SyncAnswer.Refused Busy = new("the write queue is full, or the server is shutting down: try again");

    /// <summary>Answers once what it says is durable.</summary>
    public async Task<SyncAnswer> AnswerAsync(SyncRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request switch
        {
            { Problem: { } problem } => new SyncAnswer.Refused(problem),
            SyncRequest.GetSubtree subtree => await service.Pump.LookAsync<SyncAnswer>(registers => Look(registers, subtree)) ?? Busy,
            SyncRequest.FetchRecords fetch => await service.Pump.LookAsync<SyncAnswer>(registers => Look(registers, fetch)) ?? Busy,
            SyncRequest.StoreRecords store => await TakeAsync(store.Records) is { } taken ? new SyncAnswer.Stored(taken.Changed, taken.Errors) : Busy,
            _ => throw new ArgumentException($"{request.GetType()} is not answered here", nameof(request)),
        };
    }

    /// <summary>Takes in what others say; null if that cannot be now.</summary>
    internal async Task<TakenSchema?> TakeAsync(IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        var (good, errors, latestMs) = (new List<SchemaRecord>(), new List<string>(), (service.NowNs / 1_000_000) + PointCalls.MaxAheadMs);
        foreach (var bytes in records)
        {
            var record = SchemaCodec.TryRead(bytes.Span);
            if (record is null || record.At.PhysicalMs > latestMs)
            {
                errors.Add(record is null ? "this version knows no such record" : "the clocks of the nodes are more than ten minutes apart");
                continue;
            }

            observe(record.At);
            good.Add(record);
        }

        if (await service.Pump.AgreeAsync(good) is not { } answer)
        {
            return null;
        }

        answer.Replaced.ToList().ForEach(replaced);
        return new TakenSchema(answer.Changed, answer.Newer, [.. errors, .. Enumerable.Repeat("this version knows no such condition on series", answer.Refused)]);
    }

    /// <summary>What registers say that nobody else has.</summary>
    internal static SyncAnswer Answer(SchemaRegisters registers, SyncRequest request) => request switch
    {
        SyncRequest.GetSubtree subtree => Look(registers, subtree),
        SyncRequest.FetchRecords fetch => Look(registers, fetch),
        SyncRequest.StoreRecords store => new SyncAnswer.Stored(store.Records.Count(record => SchemaCodec.TryRead(record.Span) is { } read && registers.Merge(read).IsNews), []),
        _ => throw new ArgumentException($"{request.GetType()} is not answered here", nameof(request)),
    };

    private static SyncAnswer.Subtree Look(SchemaRegisters registers, SyncRequest.GetSubtree request) => new(
        registers.Digests.Root,
        registers.Digests.Count,
        [.. request.Nodes.Select(node => request.Level < DigestTree.Levels ? registers.Digests.Children(request.Level, node) : [.. registers.InLeaf(node).Select(item => item.Digest)])]);

    private static SyncAnswer.Fetched Look(SchemaRegisters registers, SyncRequest.FetchRecords request)
    {
        var (looked, bytes, records) = (0, 0, new List<ReadOnlyMemory<byte>>());
        while (looked < request.Records.Count && bytes < SchemaMessages.PageBytes)
        {
            var wanted = request.Records[looked++];
            foreach (var (_, record) in registers.InLeaf(wanted.Leaf).Where(item => item.Digest == wanted.Digest))
            {
                records.Add(SchemaMessages.Write(record).Memory);
                bytes += records[^1].Length;
            }
        }

        return new SyncAnswer.Fetched(looked, records);
    }
}
