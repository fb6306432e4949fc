using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Backup;

/// <summary>Serves <c>/v1/backup/points/</c> and <c>/v1/restore/points/</c>. Dispose before the store.</summary>
/// <remarks><paramref name="pull"/> fetches missing data of some shards from a peer; false on failure.</remarks>
internal sealed class PointBackupCalls(
    NodeContext node, TimeSeriesApi api, TimeSeriesService service, Func<ShardRouter> router,
    Func<ShardNode, IReadOnlySet<int>, CancellationToken, Task<bool>> pull) : IAsyncDisposable
{
    /// <summary>Well within the timeout of a call.</summary>
    private static readonly TimeSpan RebuildWait = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LoggedChanges? _logged = service.Store.Options.Hold is { } hold ? new(hold) : null;
    private int _running;
    private bool _isClosed;

    public void Add()
    {
        var (reads, writes, restore) = (node.Backup.Reads, node.Backup.Writes, new PointRestore(api, service, node.Time));
        reads["points/map"] = Call(NoBody, (_, _) => Task.FromResult(BackupMessage.Write(Map().Write)));
        reads["points/schema"] = Call(NoBody, (_, _) => SchemaAsync());
        reads["points/catch-up"] = Call(NoBody, (_, ended) => CatchUpAsync(ended));
        reads["points/export-groups"] =
            Call(ExportRequest.Read, (request, ended) => Task.FromResult(Export(request, ended)));
        reads["points/sums"] = Call(ExportRequest.Read, (request, ended) => Task.FromResult(Sums(request, ended)));
        reads["points/changes"] = Call<ulong?>(
            static (ref reader) => reader.Bool() ? reader.Varint() : null, (after, _) => ChangesAsync(after));
        writes["points/database"] = Call(DatabaseSettings.Read, (database, _) => restore.CreateAsync(database));
        writes["points/fields"] = Call(BackupMessage.ReadSchema, (fields, _) => restore.KeepFieldsAsync(fields));
        writes["points/queries"] = Call(BackupMessage.ReadSchema, (queries, _) => restore.CreateQueriesAsync(queries));
        writes["points/write"] = Call(PointRestore.ReadWrite, (write, _) => restore.WriteAsync(write));
        writes["points/groups"] = Call(PointRestore.ReadGroups, (write, _) => restore.WriteAsync(write));

        writes["points/merge-database"] = Merging(writes["points/database"]);
        writes["points/merge-write"] = MergeCall(PointRestore.ReadWrite, restore);
        writes["points/merge-groups"] = MergeCall(PointRestore.ReadGroups, restore);
        var (follows, following) = (node.Backup.Follows, new PointFollowing(node, api, service));
        reads["points/settle"] = Call(NoBody, (_, _) => following.SettleAsync());
        follows["points/apply-schema"] = (request, _, ended) =>
            Call(BackupMessage.ReadSchema, (records, _) => following.MergeSchemaAsync(records))(request, ended);
        follows["points/apply"] = (request, role, ended) => Call(
            PointFollowing.ReadWrites, (all, _) => following.WriteAsync(all, role.Kind == RoleKind.Copying))(request, ended);
    }

    /// <summary>Refuses new calls, cancels the running ones and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            (_isClosed, _running) = (true, _running + 1);
        }

        await _stopping.CancelAsync();
        Leave();
        await _idle.Task;
        _stopping.Dispose();
    }

    private static bool NoBody(ref ByteReader reader) => true;

    private static BackupRefusal Stopping() => BackupRefusal.Busy("the node is shutting down");

    /// <summary>Only the store's thread may read <paramref name="registers"/>.</summary>
    private static List<SchemaRecord> Describe(TimeSeriesStore store, SchemaRegisters registers)
    {
        using var reader = store.Read();

        // Policies keep the order in which SHOW RETENTION POLICIES lists them.
        return [.. registers.Records.OrderBy(record => record is SchemaRecord.KeepPolicy keep
            ? reader.Find(keep.Database)?.Find(keep.Settings.Name)?.Number ?? 0
            : 0)];
    }

    private BackupCall Call<T>(BodyReader<T> body, Func<T, CancellationToken, Task<ReadOnlyMemory<byte>>> answer) =>
        async (bytes, cancellation) =>
        {
            if (!BackupMessage.TryRead(bytes.Span, body, out var request))
            {
                throw BackupRefusal.Malformed(
                    "the body is not a request of this version: use the node's version of trefoil");
            }

            lock (_gate)
            {
                _running += _isClosed ? throw Stopping() : 1;
            }

            try
            {
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stopping.Token);
                if (api.Status.NotJoined() is null)
                {
                    await service.AwaitShardsAsync().WaitAsync(ended.Token);
                }

                return api.Obstacle is { } reason ? throw BackupRefusal.Busy(reason) : await answer(request, ended.Token);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                throw Stopping();
            }
            catch (OrderedStoreFailure damage)
            {
                node.Status.Damage.Notice(ModelStore.Points, damage);
                throw BackupRefusal.Busy(damage.Message);
            }
            finally
            {
                Leave();
            }
        };

    /// <summary>A write of a merge begins with the version of its values, as u64.</summary>
    private BackupCall MergeCall(BodyReader<PointRestore.Points> body, PointRestore restore) => Merging(Call(
        (ref reader) => (Version: reader.UInt64(), Points: body(ref reader)),
        (write, _) =>
        {
            PointFollowing.RequireNotAhead(service, HybridTime.Unpack(write.Version, NodeId.None).PhysicalMs);
            return restore.WriteAsync(write.Points, Math.Max(1, write.Version));
        }));

    private BackupCall Merging(BackupCall call) => (request, ended) => node.Level >= FeatureLevel.Merges
        ? call(request, ended)
        : throw BackupRefusal.Malformed(
            $"a merge needs feature level {FeatureLevel.Merges}: run 'trefoil cluster upgrade'");

    private void Leave()
    {
        lock (_gate)
        {
            if (--_running == 0 && _isClosed)
            {
                _idle.TrySetResult();
            }
        }
    }

    private OwnerMap Map()
    {
        var (version, shards) = (node.Cluster.Topology.Version, router());
        return new(version, shards.Placement, [.. shards.Shards.Select(shard => ShardOwners.Of(shards, shard))]);
    }

    private async Task<ReadOnlyMemory<byte>> SchemaAsync()
    {
        var records = await service.Pump.LookAsync(registers => Describe(service.Store, registers))
            ?? throw BackupRefusal.Busy("the write queue is full");
        return BackupMessage.Write(writer => BackupMessage.WriteSchema(writer, records));
    }

    /// <summary>Returns the shards for which this node now has every write acknowledged before the call.</summary>
    private async Task<ReadOnlyMemory<byte>> CatchUpAsync(CancellationToken ended)
    {
        var (before, self) = (Map(), node.Cluster.Self);
        var sources = before.Shards.Select(shard => shard.Nodes.Where(owner => owner == self).ToHashSet()).ToArray();
        foreach (var peer in router().Nodes.Where(peer => peer.Id != self))
        {
            var shared = Enumerable.Range(0, sources.Length)
                .Where(shard => sources[shard].Contains(self) && before.Shards[shard].Nodes.Contains(peer.Id)).ToHashSet();
            if (shared.Count > 0 && await pull(peer, shared, ended))
            {
                shared.ToList().ForEach(shard => sources[shard].Add(peer.Id));
            }
        }

        // A node that lost a shard meanwhile may have dropped its points already.
        var after = Map();
        return BackupMessage.Write(writer =>
        {
            for (var shard = 0; shard < sources.Length && after.Placement == before.Placement; shard++)
            {
                sources[shard].IntersectWith(after.Shards[shard].Nodes);
                if (sources[shard].Contains(self) && sources[shard].Count >= before.Shards[shard].Needed)
                {
                    writer.Varint((ulong)shard);
                }
            }
        });
    }

    private ReadOnlyMemory<byte> Export(ExportRequest request, CancellationToken ended) =>
        IfStillOwner(request, ShardExport.Read(service.Store, request, ended).Write);

    private ReadOnlyMemory<byte> Sums(ExportRequest request, CancellationToken ended)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ended);
        timeout.CancelAfter(RebuildWait);
        return IfStillOwner(request, ExportSums.Of(service.Store, request, timeout.Token).Write);
    }

    private ReadOnlyMemory<byte> IfStillOwner(ExportRequest request, Action<ByteWriter> answer)
    {
        var map = Map();
        return map.Placement == request.Placement
            && map.Shards.ElementAtOrDefault(request.Shard)?.Nodes.Contains(node.Cluster.Self) == true
            && api.Obstacle is null
            ? BackupMessage.Write(answer)
            : throw BackupRefusal.NotOwner($"this node does not own shard {request.Shard}");
    }

    private async Task<ReadOnlyMemory<byte>> ChangesAsync(ulong? after)
    {
        var page = service.Store.Backlog!.Read(after)
            ?? await service.Pump.LookAsync(_ => service.Store.StartBacklog().Read(after)!)
            ?? throw BackupRefusal.Busy("the write queue is full");
        if (page.LostUntilMs > 0 && after is { } lsn)
        {
            page = _logged?.Read(lsn, page.Lsn) ?? page;
        }

        return BackupMessage.Write(writer =>
        {
            Map().Write(writer);
            page.Write(writer);
        });
    }
}
