using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Settings;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>This node as a member of a key shard: its keys, its view of the cluster, and its right to serve.</summary>
internal sealed class ShardMember : IDisposable
{
    private readonly Lock _viewLock = new();
    private readonly CancellationTokenSource _stopping = new();
    private volatile ClusterView _view;
    private ulong _forcedEpoch;

    public ShardMember(Keyspace store, IClusterSource cluster, TimeProvider time, ServerSettings settings)
    {
        (Store, Cluster, Time, Settings) = (store, cluster, time, settings);
        (Replication, Moves, Published, Messages) = (new(time), new(time), new(this), new(this));
        HasSystemTimestamps = time == TimeProvider.System;
        _view = ClusterView.Of(cluster, settings.RequiresFullCoverageIn(cluster.Topology));
        (store.Hidden, store.IsStandalone, store.WriteRefusal) = (_view.Hidden, _view.IsStandalone, _view.WriteRefusal);
        (HoldsCopy, FullMap) = (_view.IsReplica, _view.Topology);
        Group.Add(this);
    }

    /// <summary>Raised with the topology of a new view, before any request can use that view.</summary>
    public event Action<Topology>? ViewChanging;

    /// <summary>Raised with the old view and the new one, once the new one is in force.</summary>
    public event Action<ClusterView, ClusterView>? ViewChanged;

    public Keyspace Store { get; }

    /// <summary>Null if keys are not persisted.</summary>
    public KeyStorage? Storage { get; init; }

    public IClusterSource Cluster { get; }

    public TimeProvider Time { get; }

    public ServerSettings Settings { get; }

    /// <summary>The key members of this process, this one included.</summary>
    public MemberGroup Group { get; private set; } = new();

    /// <summary>The last of its group's changes of settings that this member has applied.</summary>
    public long SettingsVersion { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>This member's part of <c>maxmemory</c>; 0 for no limit.</summary>
    public long MaxMemory
    {
        get
        {
            var all = Settings.MaxMemory;
            if (Group.LentBytes is > 0 and var lent)
            {
                all = Math.Min(all, Math.Max(1, (Settings.MemoryRoom / 4 * 3) - lent));
            }

            return _view.MemoryShare is < 1 and var share ? (long)Math.Ceiling(all * share) : all;
        }
    }

    /// <summary>This member's part of <c>repl-backlog-size</c>.</summary>
    public long BacklogBytes => Settings.ReplicationBacklogBytes / Math.Max(1, Group.Count);

    public ReplicationView Replication { get; }

    public MigrationView Moves { get; }

    public PublishedSettings Published { get; }

    public HeldMessages Messages { get; }

    public ServingGate Gate { get; set; } = ServingGate.AlwaysOpen();

    /// <summary>For the RESP port and for connections to other nodes; null for plaintext.</summary>
    public Tls? Tls { get; set; }

    /// <summary>What the node adds to TREFOIL.PEER; null outside a node.</summary>
    public Func<IEnumerable<KeyValuePair<string, string>>>? NodeFields { get; set; }

    /// <summary>The fields of TREFOIL.PEER.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> PeerFields =>
        [.. Cluster.Describe().Fields, .. NodeFields?.Invoke() ?? []];

    /// <summary>Whether a write or sync on this node's disk has not returned for too long. Any thread.</summary>
    public bool DiskHangs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>40 hex digits, new at every start.</summary>
    public string RunId { get; init; } = "";

    /// <summary>False if <see cref="Time"/> is a virtual clock.</summary>
    public bool HasSystemTimestamps { get; set; }

    /// <summary>Logs a warning for the operator, from any thread.</summary>
    public Action<string> Warn { get; set; } = _ => { };

    public Action<IOException> DiskFailed { get; set; } =
        failure => Environment.FailFast($"trefoil: disk failure: {failure.Message}");

    /// <summary>Cancelled when the server is disposed.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public long NowMicros => (Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Whether the keys here are a replica's copy or its remains, so deleting them loses nothing.</summary>
    public bool HoldsCopy { get; set; }

    /// <summary>The last topology in which every slot had an owner, else the newest. CLUSTER SLOTS shows it.</summary>
    public Topology FullMap { get; private set; }

    /// <summary>Whether the shard's last election was planned.</summary>
    public bool WasHandedOver { get; private set; }

    /// <summary>The last epoch that may have begun without some acknowledged records; 0 if none is known.</summary>
    public ulong LossyEpoch => Math.Max(_forcedEpoch, PossibleLoss.In(View.Topology)?.Epoch ?? 0);

    /// <summary>The cluster is standalone, and has other members that read the notes in this one's records.</summary>
    public bool HasHeirs => Store.Log is { KeepsBacklog: true } && View.IsStandalone;

    /// <summary>Changes whenever a replica may have missed earlier notes.</summary>
    public Audience Audience =>
        new(Gate.Term, View.Topology.ShardOf(Cluster.Self)?.ConfigVersion ?? 0, Replication.Status?.Syncs ?? default);

    /// <summary>The routing table of <see cref="IClusterSource.Topology"/>.</summary>
    public ClusterView View
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ReferenceEquals(_view.Topology, Cluster.Topology) ? _view : Renew();
    }

    /// <summary>Cheaper than comparing with <see cref="View"/>, and sufficient under a slot's lock.</summary>
    public bool IsCurrent(ClusterView view) => ReferenceEquals(view, _view);

    /// <summary>Call it before the first client.</summary>
    public void Join(MemberGroup group) => (Group = group).Add(this);

    /// <summary>Builds the view again, after a change of the topology, a node's health or a setting.</summary>
    public void Refresh()
    {
        Renew();
        if (!Gate.MayRun)
        {
            Gate.Recheck();
        }
    }

    /// <summary>Writes this round's WAL records to the kernel, before the round's replies are sent.</summary>
    public void CommitLog()
    {
        try
        {
            Store.Log?.Commit();
        }
        catch (IOException failure)
        {
            DiskFailed(failure);
            throw;
        }
    }

    public void Dispose()
    {
        Group.Remove(this);
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private ClusterView Renew()
    {
        lock (_viewLock)
        {
            var view = ClusterView.Of(Cluster, Settings.RequiresFullCoverageIn(Cluster.Topology));
            // A node that was reset, or has joined another cluster, drops the old cluster's map.
            if (view.Topology.AssignedSlots == HashSlot.Count || FullMap.AssignedSlots < HashSlot.Count
                || view.Topology.ClusterId != FullMap.ClusterId)
            {
                FullMap = view.Topology;
            }

            Store.Log?.Timeline?.Viewed(view.Topology, view.Self, Store.LastLsn);
            (Store.Hidden, Store.IsStandalone, Store.WriteRefusal) = (view.Hidden, view.IsStandalone, view.WriteRefusal);
            ViewChanging?.Invoke(view.Topology);
            HoldsCopy = view.IsReplica || (HoldsCopy && view.Topology.SlotCountOf(view.Self) == 0);
            if (view.Topology.ShardOf(view.Self) is { IsElecting: true } shard)
            {
                WasHandedOver = !shard.Candidate.IsNone && !shard.IsForced;
                _forcedEpoch = shard.IsForced ? shard.Epoch : _forcedEpoch;
            }

            var before = _view;
            _view = view;
            ViewChanged?.Invoke(before, view);
            return view;
        }
    }
}

/// <summary>A primary's term, its replica set's version, and how often replicas have begun to follow it.</summary>
internal readonly record struct Audience(int Term, ulong ConfigVersion, SyncCounts Syncs);
