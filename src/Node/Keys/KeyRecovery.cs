using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Keys;

/// <summary>Recovers acknowledged writes at startup, and logs what was recovered.</summary>
internal static class KeyRecovery
{
    /// <summary>Opens the key storage. Returns null and the reason if it is unusable.</summary>
    /// <remarks>The node's other key members have taken <paramref name="usedBytes"/> of its memory.</remarks>
    public static KeyStorage? Open(
        NodeContext node, IDisk disk, MemberStart start, long usedBytes, Prng random, WalHold? hold,
        out StartFailure? failure)
    {
        var (keys, cluster) = (start.Keys, start.Cluster);
        var (config, log, time, topology) = (node.Config, node.Log, node.Time, cluster.Topology);
        string? Stored(string name) => SharedSettings.ValueAtStart(topology, node.Disk, name);
        var policy = Stored("maxmemory-policy") ?? config.MaxMemoryPolicy;
        var options = new KeyStorageOptions
        {
            AppendOnly = config.AppendOnly,
            Sync = SyncPolicies.Parse(config.AppendFsync)!.Value,
            Follows = start.Control is not null,
            HasPeers = topology.ShardOf(cluster.Self) is { } shard && topology.MembersOf(shard).Count() > 1,
            Cluster = topology.ClusterId,
            PageCache = PageCache.NameOf(config.DataDir),
            MemoryRoom = HeapLimit.KeyRoom > 0 ? Math.Max(1, HeapLimit.KeyRoom - usedBytes) : 0,
            MayEvict = EvictionPolicies.Parse(policy) is not (null or EvictionPolicy.NoEviction) and { } known
                && !known.IsVolatile(),
            Room = node.Status.Room.Disk,
            Hold = hold,
            Warn = warning => KeyNotices.Warning(log, warning),
        };

        // A node that has not founded or joined its cluster yet uses its own settings.
        keys.IsStandalone = topology.AssignedSlots > 0 ? topology.IsStandalone()
            : config is { IsManaged: true, IsSharded: false };
        PackingSettings.ApplyAtStart(keys.Packing, Stored, name => config[name]);
        var opened = Load(disk, options, keys, random.Fork(), time);
        if (opened is not KeyStorageResult.Opened { Storage: var storage })
        {
            failure = StartFailure.Failed(((KeyStorageResult.Refused)opened).Refusal);
            return null;
        }

        failure = null;
        storage.Start(node.DiskFailed);
        var recovery = storage.Recovery;
        NodeLog.KeysRecovered(
            log, recovery.Keys, (long)recovery.Elapsed.TotalMilliseconds, recovery.SnapshotKeys, recovery.SnapshotBytes, recovery.SnapshotLsn,
            recovery.Records, recovery.LogBytes, recovery.TornBytes);
        if (recovery.TornBytes > 0)
        {
            NodeLog.KeyLogTorn(log, recovery.TornBytes, recovery.TornAt);
        }

        if (storage.Mark.Mark == AckMark.Incomplete)
        {
            NodeLog.KeysIncomplete(log);
        }

        return storage;
    }

    /// <summary>Memory can still run out: the limit counts keys, not the buffers of a huge record or slot.</summary>
    private static KeyStorageResult Load(
        IDisk disk, KeyStorageOptions options, Keyspace keys, Prng random, TimeProvider time)
    {
        try
        {
            return KeyStorage.Open(disk, options, keys, random, time);
        }
        catch (Exception error) when (error.GetBaseException() is OutOfMemoryException)
        {
            return new KeyStorageResult.Refused("memory ran out while the keys were loaded. Raise the memory limit");
        }
    }
}
