using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc.Barriers;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Service;

/// <summary>The store behind the routes. Writes and changes go through the pump; queries read committed data.</summary>
/// <remarks>Disposing it closes the pump, which commits pending writes, and then the store.</remarks>
internal sealed class TimeSeriesService : ISchemaCheck, IDisposable
{
    private const long NsPerTick = 100;

    /// <summary>Why a request is refused after <see cref="AwaitShardsAsync"/> has failed.</summary>
    public const string Unassigned = "time-series shards are not assigned yet: try again";

    /// <summary>How long a request waits for the shards.</summary>
    public static readonly TimeSpan ShardWait = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time;
    private readonly SchemaPeers _peers;

    /// <summary>Starts the pump.</summary>
    /// <param name="store">An open store with no other writer.</param>
    /// <param name="host">The node.</param>
    /// <param name="clock">Returns strictly increasing readings, also across restarts.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="limits">Resource limits per statement.</param>
    /// <param name="diskFailed">Called on a disk failure; must end the process.</param>
    /// <param name="links">The other nodes.</param>
    /// <param name="pump">The limits of group commit; null for the defaults.</param>
    public TimeSeriesService(
        TimeSeriesStore store, IPointHost host, Func<HybridTime> clock, TimeProvider time, QueryLimits limits,
        Action<IOException> diskFailed, PeerLinks links, TimeSeriesPumpOptions? pump = null)
    {
        pump ??= new();
        (Store, Host, _time, _peers, Barriers) = (store, host, time, links.Schema, links.Barriers);
        Pump = new TimeSeriesPump(store, pump, clock, () => host.RetentionMs, diskFailed);
        Queries = new QueryEngine(store, ChangeAsync, this, limits, time, links.Gatherer);
    }

    /// <summary>For reads and metrics. Only <see cref="Pump"/> writes to it.</summary>
    public TimeSeriesStore Store { get; }

    /// <summary>The group-commit writer for all writes and changes.</summary>
    public TimeSeriesPump Pump { get; }

    /// <summary>Runs InfluxQL queries.</summary>
    public QueryEngine Queries { get; }

    internal IPointHost Host { get; }

    internal BarrierDriver Barriers { get; }

    /// <summary>Null until a node has made this service a member of its cluster.</summary>
    internal SchemaDriver? Schema { get; set; }

    /// <summary>Merges the schema of peers into this node's. Null until the node has shards.</summary>
    internal SchemaAnswers? Answers { get; set; }

    internal TimeProvider Time => _time;

    /// <summary>The wall clock: nanoseconds since 1970.</summary>
    public long NowNs => (_time.GetUtcNow().UtcDateTime - DateTime.UnixEpoch).Ticks * NsPerTick;

    /// <summary>Has shards defined if there are none. False if the node cannot use them in time.</summary>
    public async Task<bool> AwaitShardsAsync()
    {
        Host.NeedShards();
        await Host.Serving.WaitAsync(ShardWait, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Host.Serving.IsCompleted && Host.Shards.Nodes.Count > 0;
    }

    /// <summary>Makes a change on all reachable nodes, and with Raft only if a majority commits it.</summary>
    public async Task<ChangeResult> ChangeAsync(StoreChange change)
    {
        using var write = change is StoreChange.Repeat ? default : Host.Role.BeginWrite();
        if (write.Refusal is { } role)
        {
            return new ChangeResult.Refused(role);
        }

        if (!await AwaitShardsAsync())
        {
            return new ChangeResult.Refused(Unassigned);
        }

        if (ClosedShards.Refusal(Host.Shards, change) is { } closed)
        {
            return new ChangeResult.Refused(closed);
        }

        if (Host.ClockRefusal() is { } doubt)
        {
            return new ChangeResult.Refused($"nothing was changed, because {doubt}");
        }

        if (Schema is { IsOrdered: true })
        {
            return await Schema.ChangeAsync(change);
        }

        if (!await _peers.ConfirmAsync([], isForWrite: change is StoreChange.KeepFields))
        {
            return SchemaCoordinator.NoMajority;
        }

        if (Schema is not null && change.RemovesPoints)
        {
            await Schema.ObserveClocksAsync();
        }

        var result = await Pump.ChangeAsync(change);
        if (result is ChangeResult.Done { Said: { Count: > 0 } said }
            && await _peers.TellAsync(said) is { Count: > 0 } newer)
        {
            await Pump.AgreeAsync(newer);
        }

        // New fields come with a write, which counts its own copies.
        return change is not StoreChange.KeepFields && result is ChangeResult.Done done
            && !await _peers.ConfirmAsync(done.Said)
            ? SchemaCoordinator.Unknown
            : result;
    }

    public Task<bool>? Confirm(bool isStrict) => Schema is { IsOrdered: true }
        ? Barriers.PassSchemaAsync(isStrict ? BarrierDriver.StrictWait : Barriers.DefaultWait)
        : null;

    Task<(bool HasMajority, bool NeedsMajority)> ISchemaCheck.CatchUpAsync() => Answers is { } here
        ? _peers.CatchUpAsync(here)
        : Task.FromResult((HasMajority: true, NeedsMajority: false));

    Task<bool> ISchemaCheck.RefreshAsync() =>
        Confirm(isStrict: false) ?? (Answers is { } here ? _peers.RefreshAsync(here) : Task.FromResult(true));

    /// <summary>Whether the store has the schema log up to an index, or gets it in time.</summary>
    internal async ValueTask<bool> ReachesSchemaAsync(ulong index, TimeSpan within) =>
        !SchemaRound.IsBehind(Store, index) || (Schema is not null && await Schema.AwaitAsync(index, within));

    /// <inheritdoc cref="BarrierRound.Stored"/>
    internal ulong? Journal(WriteTag? tag) => Barriers.Stored(tag);

    /// <summary>Commits pending writes and closes the store.</summary>
    public void Dispose()
    {
        Pump.Dispose();
        Store.Close();
    }
}
