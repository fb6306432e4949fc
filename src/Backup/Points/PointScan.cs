using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Reads a cluster's points once, each shard from an owner that first takes what the others have.</summary>
/// <remarks>If that owner fails or loses the shard, the next one catches up and continues after the same point.</remarks>
internal sealed class PointScan(PointNodes nodes, PointLayout layout)
{
    private const int ShardsAtOnce = 3;

    /// <summary>A node without sums reads all its points before it can compare them. A retry keeps the progress.</summary>
    private static readonly TimeSpan CatchUpPatience = 2 * PointNodes.Patience;

    private readonly ConcurrentDictionary<NodeId, Lazy<Task<HashSet<int>>>> _caughtUp = [];
    private List<ExportSums>? _sums; // by shard

    public PointLayout Layout => layout;

    /// <summary>In all shards, once their sums are fetched.</summary>
    public long Values => _sums?.SelectMany(shard => shard.Periods).Sum(period => period.Sum.Count) ?? 0;

    public static async Task<PointScan> BeginAsync(PointNodes nodes, long nowNs, CancellationToken cancellation)
    {
        nodes.Forget();
        var serving = await nodes.Link.RetryAsync(topology => nodes.ServingAsync(topology, cancellation), cancellation);
        return new(nodes, PointLayout.At(serving.Map.Placement, nowNs));
    }

    /// <summary>Fetches the sums of all shards, and adapts the layout to them.</summary>
    public async Task FetchSumsAsync(CancellationToken cancellation)
    {
        var sums = new List<ExportSums>();
        while (sums.Count < layout.Shards)
        {
            var request = new ExportRequest(layout.Placement, sums.Count, long.MinValue, long.MaxValue, After: null);
            var shard = await AskAsync("sums", request, ExportSums.Read, cancellation);
            sums.AddRange(shard.IsReady ? [shard] : []);
        }

        (_sums, layout) = (sums, layout.Dividing(sums));
    }

    /// <summary>Gives each part that has points to <paramref name="take"/>, several at once.</summary>
    /// <remarks>If its sum is known, it is read only if <paramref name="tryReuse"/> returns false.</remarks>
    public Task ReadAsync(
        Func<int, IAsyncEnumerable<ExportPage>, CancellationToken, Task> take, Func<int, DigestSum, bool> tryReuse,
        CancellationToken cancellation) =>
        Parallel.ForAsync(
            0, layout.Shards, new ParallelOptions { MaxDegreeOfParallelism = ShardsAtOnce, CancellationToken = cancellation },
            async (shard, ended) =>
            {
                for (var part = shard * layout.Periods; part < (shard + 1) * layout.Periods; part++)
                {
                    var request = layout.FirstPageOf(part);
                    var isDone = _sums?[shard].Between(request.FromNs, request.ToNs) is { } sum
                        && (sum.IsZero || tryReuse(part, sum));
                    if (!isDone && await PageAsync(request, ended) is { Records.Count: > 0 } first)
                    {
                        await take(part, Pages(request, first, ended), ended);
                    }
                }
            });

    private static HashSet<int> ReadShards(ref ByteReader reader) =>
        [.. BackupMessage.ReadAll(ref reader, static (ref reader) => reader.Count(int.MaxValue))];

    private async IAsyncEnumerable<ExportPage> Pages(
        ExportRequest request, ExportPage page, [EnumeratorCancellation] CancellationToken ended)
    {
        yield return page;
        while (page.End is not null)
        {
            yield return page = await PageAsync(request with { After = page.End }, ended);
        }
    }

    private Task<ExportPage> PageAsync(ExportRequest request, CancellationToken ended) =>
        AskAsync("export-groups", request, ExportPage.Read, ended);

    private Task<T> AskAsync<T>(string call, ExportRequest request, BodyReader<T> read, CancellationToken ended) =>
        nodes.Link.RetryAsync(topology => AskOwnersAsync(topology, call, request, read, ended), ended);

    private async Task<T> AskOwnersAsync<T>(
        Topology topology, string call, ExportRequest request, BodyReader<T> read, CancellationToken ended)
    {
        var (map, serving) = await nodes.ServingAsync(topology, ended);
        if (map.Placement != layout.Placement)
        {
            throw new BackupFailure(
                "The cluster divided its points into shards while they were read. Run the command again.");
        }

        var (owners, reason) = (map.Shards[request.Shard], "");
        foreach (var owner in owners.Nodes.SelectMany(id => serving.Where(node => node.Id == id)))
        {
            try
            {
                if (await CatchUpAsync(owner, request.Shard, ended))
                {
                    var body = BackupMessage.Write(request.Write);
                    return await nodes.CallAsync(owner, $"backup/points/{call}", body, read, PointNodes.Patience, ended);
                }
            }
            catch (BackupFailure failure) when (failure.IsTransient)
            {
                // It may return with an empty directory.
                _caughtUp.TryRemove(owner.Id, out _);
                reason = " " + failure.Message;
                nodes.Forget();
            }
        }

        nodes.Forget();
        throw new BackupFailure(
            $"Shard {request.Shard} of the time series needs {owners.Needed} of its {owners.Nodes.Count} owners to be "
            + $"sure of every acknowledged write, and fewer answer. Start the missing nodes.{reason}")
        {
            IsTransient = true,
        };
    }

    /// <summary>False if the owner could not catch up on the shard.</summary>
    private async Task<bool> CatchUpAsync(NodeRecord owner, int shard, CancellationToken ended)
    {
        var catchUp = _caughtUp.GetOrAdd(owner.Id, _ => new(() =>
            nodes.CallAsync(owner, "backup/points/catch-up", BackupMessage.Write(), ReadShards, CatchUpPatience, ended)));
        if (!(await catchUp.Value).Contains(shard))
        {
            _caughtUp.TryRemove(new(owner.Id, catchUp));
            return false;
        }

        return true;
    }
}
