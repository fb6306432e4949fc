using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Backup.Points;

/// <summary>Calls the nodes that serve points. Thread-safe.</summary>
internal sealed class PointNodes(IClusterLink link, TimeProvider time)
{
    /// <summary>For a call that moves a few MiB.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private const int NotFound = 404;

    /// <summary>For a call to all nodes, which the slowest one delays; less if the cluster knows that it is away.</summary>
    private static readonly TimeSpan ForAll = TimeSpan.FromSeconds(5), ForAway = TimeSpan.FromSeconds(1);

    private volatile Serving? _serving;
    private int _turn;

    public IClusterLink Link => link;

    public static bool IsOff(BackupFailure failure) => failure.Status == NotFound;

    public static OwnerMap Newest(IEnumerable<OwnerMap> maps) =>
        maps.MaxBy(map => (map.Version, map.Placement is not null))!;

    /// <summary>POSTs to <c>/v1/</c> and a path. The failure is transient if the answer takes too long.</summary>
    public async Task<T> CallAsync<T>(
        NodeRecord node, string path, ReadOnlyMemory<byte> body, BodyReader<T> read, TimeSpan within,
        CancellationToken cancellation)
    {
        var bytes = await link.CallWithinAsync(node, "/v1/" + path, body, within, time, cancellation);
        return BackupMessage.TryRead(bytes, read, out var answer) ? answer : throw new BackupFailure(
            $"{node.ApiAddress()} sent an unreadable answer to {path}. Use the node's version of trefoil.");
    }

    /// <summary>The answers of all nodes that give one; at least one.</summary>
    public async Task<List<(NodeRecord Node, T Answer)>> AskAllAsync<T>(
        Topology topology, string path, Func<NodeId, ReadOnlyMemory<byte>> body, BodyReader<T> read,
        CancellationToken cancellation)
    {
        var calls = topology.Machines
            .Select(
                node => (node, CallAsync(node, path, body(node.Id), read, node.IsAway ? ForAway : ForAll, cancellation)))
            .ToList();
        await Task.WhenAll(calls.Select(call => (Task)call.Item2)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (answers, failures) = (new List<(NodeRecord, T)>(), new List<BackupFailure>());
        foreach (var (node, call) in calls)
        {
            try
            {
                answers.Add((node, await call));
            }
            catch (BackupFailure failure) when (failure.IsTransient || IsOff(failure))
            {
                failures.Add(failure);
            }
        }

        // The model is off if a node says so, no other is merely busy, and the topology has no shards.
        var mayBeOn = topology.Placement is not null || failures.TrueForAll(failure => failure.IsTransient)
            || failures.Exists(failure => failure is { IsTransient: true, Status: > 0 });
        return answers.Count > 0 ? answers : throw failures.MinBy(failure => failure.IsTransient != mayBeOn)!;
    }

    /// <summary>The owners of the shards and the nodes that answer, as seen since the last <see cref="Forget"/>.</summary>
    public async Task<Serving> ServingAsync(Topology topology, CancellationToken cancellation)
    {
        if (_serving is { } known)
        {
            return known;
        }

        var answers = await AskAllAsync(
            topology, "backup/points/map", _ => BackupMessage.Write(), OwnerMap.Read, cancellation);
        return _serving = new(Newest(answers.Select(answer => answer.Answer)), [.. answers.Select(answer => answer.Node)]);
    }

    public void Forget() => _serving = null;

    /// <summary>The schema records of all nodes that answer, merged.</summary>
    public Task<MergedSchema> SchemaAsync(CancellationToken cancellation) => link.RetryAsync(
        async topology =>
        {
            var answers = await AskAllAsync(
                topology, "backup/points/schema", _ => BackupMessage.Write(), BackupMessage.ReadSchema, cancellation);
            var schema = new MergedSchema();
            answers.ForEach(answer => answer.Answer.ForEach(schema.Add));
            return schema;
        },
        cancellation);

    public async Task CreateQueriesAsync(IEnumerable<SchemaRecord.KeepQuery> queries, CancellationToken cancellation)
    {
        foreach (var query in queries)
        {
            await RestoreAsync(
                "queries", BackupMessage.Write(writer => BackupMessage.WriteSchema(writer, [query])), cancellation);
        }
    }

    /// <summary>Gives a call of a restore to the next node in turn, and to others while it fails.</summary>
    public Task RestoreAsync(string call, ReadOnlyMemory<byte> body, CancellationToken cancellation) =>
        RestoreAsync(call, () => body, cancellation);

    /// <summary>The same with a new body for each attempt.</summary>
    public Task RestoreAsync(string call, Func<ReadOnlyMemory<byte>> body, CancellationToken cancellation)
    {
        return link.RetryAsync(TryAsync, cancellation);

        async Task<bool> TryAsync(Topology topology)
        {
            var nodes = (await ServingAsync(topology, cancellation)).Nodes;
            var node = nodes[(Interlocked.Increment(ref _turn) & int.MaxValue) % nodes.Count];
            try
            {
                return await CallAsync(
                    node, "restore/points/" + call, body(), static (ref _) => true, Patience, cancellation);
            }
            catch (BackupFailure)
            {
                Forget();
                throw;
            }
        }
    }

    internal sealed record Serving(OwnerMap Map, IReadOnlyList<NodeRecord> Nodes);
}
