using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>The result of merging schema records from another node.</summary>
/// <param name="Changed">How many records were new.</param>
/// <param name="Newer">Local records that supersede received ones.</param>
/// <param name="Errors">One for each rejected record.</param>
internal sealed record TakenSchema(int Changed, IReadOnlyList<SchemaRecord> Newer, IReadOnlyList<string> Errors);

/// <summary>Serves local and remote <see cref="SyncSession"/> requests on this node's <see cref="SchemaRegisters"/>.
/// Any thread.</summary>
/// <param name="service">Stores and applies the schema.</param>
/// <param name="observe">Receives remote timestamps, so that later local changes and writes supersede them.</param>
/// <param name="replaced">Called for each field whose type here has lost a conflict.</param>
internal sealed class SchemaAnswers(TimeSeriesService service, Action<HybridTime> observe, Action<ReplacedType> replaced)
{
    private static readonly SyncAnswer.Refused Busy = new("the write queue is full, or the server is shutting down: try again");

    /// <summary>Replies once the reported state is durable.</summary>
    public async Task<SyncAnswer> AnswerAsync(SyncRequest request)
    {
        return request switch
        {
            { Problem: { } problem } => new SyncAnswer.Refused(problem),
            SyncRequest.GetSubtree subtree => await service.Pump.LookAsync<SyncAnswer>(registers => Look(registers, subtree)) ?? Busy,
            SyncRequest.FetchRecords fetch => await service.Pump.LookAsync<SyncAnswer>(registers => Look(registers, fetch)) ?? Busy,
            SyncRequest.StoreRecords store => await TakeAsync(store.Records) is { } taken ? new SyncAnswer.Stored(taken.Changed, taken.Errors) : Busy,
            _ => throw new ArgumentException($"{request.GetType()} is not answered here", nameof(request)),
        };
    }

    /// <summary>Merges records from other nodes; null if that is not possible now.</summary>
    internal async Task<TakenSchema?> TakeAsync(IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        var (good, errors) = (new List<SchemaRecord>(), new List<string>());
        foreach (var bytes in records)
        {
            var record = SchemaCodec.TryRead(bytes.Span);
            if (record is null || !TryObserve(record.At))
            {
                errors.Add(record is null ? "this version knows no such record" : "the clocks of the nodes are more than ten minutes apart");
                continue;
            }

            good.Add(record);
        }

        if (await service.Pump.AgreeAsync(good) is not { } answer)
        {
            return null;
        }

        answer.Replaced.ToList().ForEach(replaced);
        return new TakenSchema(answer.Changed, answer.Newer, [.. errors, .. Enumerable.Repeat("this version knows no such condition on series", answer.Refused)]);
    }

    /// <summary>Applies committed records; null if the server is shutting down.</summary>
    internal async Task<SchemaAnswer?> AdvanceAsync(List<SchemaRecord> records, SchemaPosition position)
    {
        records.ForEach(record => TryObserve(record.At));
        var answer = await service.Pump.RunAsync(at => service.Store.Schema.Advance(records, position, at));
        answer?.Replaced.ToList().ForEach(replaced);
        return answer;
    }

    /// <summary>Advances this node's clock to a peer's time. False if that is too far ahead.</summary>
    internal bool TryObserve(HybridTime remote)
    {
        if (remote.PhysicalMs > (service.NowNs / 1_000_000) + PointCalls.MaxAheadMs)
        {
            return false;
        }

        observe(remote);
        return true;
    }

    /// <summary>Serves a request from registers that the caller owns exclusively.</summary>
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
