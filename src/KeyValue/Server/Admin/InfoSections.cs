using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.KeyValue.Eviction;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>Writes the sections of INFO.</summary>
internal static class InfoSections
{
    public static void Server(InfoText text, KeyValueServer server)
    {
        var uptime = (server.NowMs - server.StartedMs) / 1000;
        text.Add("redis_version", CommandTable.RedisVersion);
        text.Add("server_name", ServerVersion.Name);
        text.Add("valkey_version", ServerVersion.Valkey);
        text.Add("trefoil_version", Build.Version);
        text.Add(Build.CommitField, Build.Commit);
        text.Add(Build.LevelField, FeatureLevel.Newest);
        text.Add("redis_mode", text.IsStandalone ? "standalone" : "cluster");
        text.Add("server_mode", text.IsStandalone ? "standalone" : "cluster");
        text.Add("os", RuntimeInformation.OSDescription);
        text.Add("arch_bits", IntPtr.Size * 8);
        text.Add("multiplexing_api", server.Transport);
        text.Add("process_id", Environment.ProcessId);
        text.Add("process_supervised", "no");
        text.Add("run_id", server.RunId);
        text.Add("tcp_port", server.Settings.Port);
        text.Add("server_time_usec", server.NowMs * 1000);
        text.Add("uptime_in_seconds", uptime);
        text.Add("uptime_in_days", uptime / 86400);
        text.Add("hz", 10);
        text.Add("configured_hz", 10);
        text.Add("executable", Environment.ProcessPath ?? "");
        text.Add("config_file", "");
        var threads = server.Threads;
        text.Add("io_threads_active", threads.Count > 1 ? 1 : 0);
        for (var i = 0; threads.Count > 1 && i < threads.Count; i++)
        {
            text.Add($"io_thread_{i}", $"clients={threads.ClientsOf(i)}");
        }

        text.Add("availability_zone", server.Cluster.Topology.Find(server.Cluster.Self)?.Zone ?? "");
        text.Add("listener0", $"name={(server.Tls is null ? "tcp" : "tls")},bind={server.Settings.Bind},port={server.Settings.Port}");
    }

    public static void Clients(InfoText text, KeyValueServer server)
    {
        var clients = server.Clients.All;
        text.Add("connected_clients", clients.Count);
        text.Add("cluster_connections", server.Cluster.Statistics.Links.Count);
        text.Add("maxclients", server.Settings.MaxClients);
        text.Add("client_recent_max_input_buffer", clients.Count == 0 ? 0 : clients.Max(client => client.QueryCapacity));
        text.Add("client_recent_max_output_buffer", clients.Count == 0 ? 0 : clients.Max(client => client.Pending));
        text.Add("blocked_clients", clients.Count(client => client.Waiting));
        text.Add("tracking_clients", server.Tracking.Counts.Clients);
        text.Add("clients_in_timeout_table", server.Blocked.WithTimeout);
        text.Add("pubsub_clients", clients.Count(client => client.IsSubscribed));
        text.Add("watching_clients", clients.Count(client => client.Watches.Count > 0));
        text.Add("total_watched_keys", clients.SelectMany(client => client.Watches)
            .DistinctBy(watch => (watch.Slot, Convert.ToBase64String(watch.Key))).Count());
        text.Add("total_blocking_keys", server.Blocked.CountKeys(onlyEndedByDeletion: false));
        text.Add("total_blocking_keys_on_nokey", server.Blocked.CountKeys(onlyEndedByDeletion: true));
        var (actions, leftMs) = server.Pause.State(server.NowMs);
        text.Add("paused_reason", actions == "none" ? "none" : "client_pause");
        text.Add("paused_actions", actions);
        text.Add("paused_timeout_milliseconds", leftMs);
        if (server.Primary.IsStandalone)
        {
            text.Add("relay_incoming_clients", server.Primary.Count(RouteState.Incoming));
            text.Add("relay_outgoing_clients", server.Primary.Count(RouteState.Outgoing));
            text.Add("relay_waiting_clients", server.Primary.Count(RouteState.Waiting));
        }
    }

    public static void Memory(InfoText text, KeyValueServer server)
    {
        var memory = GC.GetGCMemoryInfo();
        var used = server.Memory.Total;
        var peak = Math.Max(server.Memory.Peak, used);
        var dataset = server.Store.Bytes;
        text.AddSize("used_memory", used);
        text.AddSize("used_memory_rss", Environment.WorkingSet);
        text.AddSize("used_memory_peak", peak);
        text.Add("used_memory_peak_perc", Percent(used, peak));
        text.Add("used_memory_overhead", Math.Max(0, used - dataset));
        text.Add("used_memory_startup", 0);
        text.Add("used_memory_dataset", dataset);
        text.Add("used_memory_dataset_perc", Percent(dataset, used));
        text.Add("allocator_allocated", SlabHeap.AllocatedBytes);
        text.Add("allocator_active", SlabHeap.ActiveBytes);
        text.Add("allocator_resident", SlabHeap.ResidentBytes);
        text.AddSize("gc_heap", GC.GetTotalMemory(false));
        text.AddSize("total_system_memory", memory.TotalAvailableMemoryBytes);
        var scripts = server.Scripts.Cache;
        var interpreter = scripts.Engine?.MemoryUsed ?? 0;
        text.AddSize("used_memory_lua", interpreter);
        text.Add("used_memory_vm_eval", interpreter);
        text.Add("used_memory_scripts_eval", scripts.SourceBytes);
        text.Add("number_of_cached_scripts", scripts.Count);
        var libraries = server.Functions.Totals();
        text.Add("number_of_functions", libraries.Functions);
        text.Add("number_of_libraries", libraries.Libraries);
        text.Add("used_memory_vm_functions", libraries.InterpreterBytes);
        text.AddSize("used_memory_vm_total", interpreter + libraries.InterpreterBytes);
        text.Add("used_memory_functions", libraries.SourceBytes);
        text.AddSize("used_memory_scripts", scripts.SourceBytes + libraries.SourceBytes);
        text.AddSize("maxmemory", server.Member.MaxMemory);
        text.Add("maxmemory_policy", EvictionPolicies.NameOf(server.Settings.MaxMemoryPolicy));
        AddExcess(text, "allocator_frag", SlabHeap.ActiveBytes, SlabHeap.AllocatedBytes);
        AddExcess(text, "allocator_rss", SlabHeap.ResidentBytes, SlabHeap.ActiveBytes);
        AddExcess(text, "rss_overhead", Environment.WorkingSet, SlabHeap.ResidentBytes);
        AddExcess(text, "mem_fragmentation", Environment.WorkingSet, used);
        text.Add("mem_not_counted_for_evict", server.Memory.OutputBytes);
        text.Add("mem_clients_normal", server.Clients.All.Sum(MemoryLimit.CountedBuffersOf) + server.Memory.OutputBytes);
        text.Add("mem_replication_backlog", server.Backlog?.Bytes ?? 0);
        text.Add("mem_aof_buffer", server.Store.Log?.WaitingBytes ?? 0);
        text.Add("mem_allocator", "trefoil-slab");
        text.Add("active_defrag_running", server.Memory.Upkeep.IsDefragmenting ? 1 : 0);
        text.Add("lazyfree_pending_objects", Garbage.PendingCount);
    }

    public static void Statistics(InfoText text, KeyValueServer server)
    {
        var statistics = server.Statistics;
        text.Add("total_connections_received", statistics.Connections.Value);
        text.Add("total_commands_processed", statistics.Commands);
        text.Add("instantaneous_ops_per_sec", statistics.CommandsPerSecond);
        text.Add("total_net_input_bytes", statistics.InputBytes.Value);
        text.Add("total_net_output_bytes", statistics.OutputBytes.Value);
        text.Add("instantaneous_input_kbps", statistics.InputPerSecond.ToString("F2", CultureInfo.InvariantCulture));
        text.Add("instantaneous_output_kbps", statistics.OutputPerSecond.ToString("F2", CultureInfo.InvariantCulture));
        text.Add("rejected_connections", statistics.RejectedConnections.Value);
        var syncs = server.Replication.Syncs;
        text.Add("sync_full", syncs.Full);
        text.Add("sync_partial_ok", syncs.Resumed);
        text.Add("sync_partial_err", syncs.NotResumed);
        text.Add("expired_keys", server.Store.ExpiredCount);
        text.Add("expired_fields", server.Store.ExpiredFields);
        text.Add("evicted_keys", server.Store.EvictedCount);
        text.Add("evicted_clients", statistics.EvictedClients.Value);
        text.Add("evicted_scripts", server.Scripts.Cache.Evicted);
        text.Add("total_eviction_exceeded_time", server.Memory.ExceededMs + server.Memory.ExceededForMs);
        text.Add("current_eviction_exceeded_time", server.Memory.ExceededForMs);
        text.Add("keyspace_hits", server.Store.Hits);
        text.Add("keyspace_misses", server.Store.Misses);
        text.Add("pubsub_channels", server.PubSub.Count(SubscriptionKind.Channel));
        text.Add("pubsub_patterns", server.PubSub.Count(SubscriptionKind.Pattern));
        text.Add("pubsubshard_channels", server.PubSub.Count(SubscriptionKind.Shard));
        text.Add("latest_fork_usec", 0);
        text.Add("total_forks", 0);
        text.Add("migrate_cached_sockets", server.Migrations.Links.IdleCount);
        text.Add("cluster_publishes_dropped", statistics.DroppedPublishes);
        text.Add("tracking_total_keys", server.Tracking.Counts.Keys);
        text.Add("tracking_total_items", server.Tracking.Counts.Items);
        text.Add("tracking_total_prefixes", server.Tracking.Counts.Prefixes);
        text.Add("unexpected_error_replies", statistics.Faults.Value);
        text.Add("total_error_replies", statistics.ErrorReplies);
        text.Add("total_reads_processed", statistics.ReadsProcessed.Value);
        text.Add("total_writes_processed", statistics.WritesProcessed.Value);
        text.Add("client_query_buffer_limit_disconnections", statistics.QueryBufferLimitDisconnections.Value);
        text.Add("client_output_buffer_limit_disconnections", statistics.OutputLimitDisconnections.Value);
        text.Add("acl_access_denied_auth", server.Guard.Log.Refusals("auth"));
        text.Add("acl_access_denied_cmd", server.Guard.Log.Refusals("command"));
        text.Add("acl_access_denied_key", server.Guard.Log.Refusals("key"));
        text.Add("acl_access_denied_channel", server.Guard.Log.Refusals("channel"));
        text.Add("acl_access_denied_db", server.Guard.Log.Refusals("database"));
    }

    public static void Cpu(InfoText text, KeyValueServer server)
    {
        using var process = Process.GetCurrentProcess();
        text.Add("used_cpu_sys", Seconds(process.PrivilegedProcessorTime));
        text.Add("used_cpu_user", Seconds(process.UserProcessorTime));
        text.Add("used_cpu_sys_children", Seconds(TimeSpan.Zero));
        text.Add("used_cpu_user_children", Seconds(TimeSpan.Zero));
    }

    public static void Modules(InfoText text, KeyValueServer server)
    {
    }

    public static void Commands(InfoText text, KeyValueServer server)
    {
        foreach (var spec in server.Table.All)
        {
            var statistics = server.Statistics.Of(spec);
            if (statistics.Calls + statistics.Rejected + statistics.Failed == 0)
            {
                continue;
            }

            var micros = statistics.Ticks * 1_000_000 / server.Time.TimestampFrequency;
            var each = statistics.Calls == 0 ? 0 : micros / (double)statistics.Calls;
            text.Add($"cmdstat_{spec.Name}", string.Create(
                CultureInfo.InvariantCulture,
                $"calls={statistics.Calls},usec={micros},usec_per_call={each:F2},rejected_calls={statistics.Rejected},failed_calls={statistics.Failed}"));
        }
    }

    public static void Errors(InfoText text, KeyValueServer server)
    {
        foreach (var (code, count) in server.Statistics.Errors)
        {
            text.Add($"errorstat_{code}", $"count={count}");
        }
    }

    public static void Latencies(InfoText text, KeyValueServer server)
    {
        foreach (var spec in server.Table.All)
        {
            if (server.Statistics.LatenciesOf(spec) is { } latencies)
            {
                text.Add($"latency_percentiles_usec_{spec.Name}", string.Join(',', server.Settings.LatencyPercentiles.Select(
                    percentile => string.Create(CultureInfo.InvariantCulture, $"p{ConfigEffects.ShowPercentile(percentile)}={latencies.Percentile(percentile) / 1000.0:F3}"))));
            }
        }
    }

    /// <summary>The cluster's role is here, since clients of a standalone cluster see nothing under Cluster.</summary>
    public static void Replication(InfoText text, KeyValueServer server)
    {
        InfoReplication.Write(text, server);
        var role = ClusterRole.Of(server.Cluster.Topology);
        if (!role.IsActive)
        {
            text.Add(RoleReport.RoleField, role.Name);
        }

        if (RoleReport.LagMs(role, server.Time.GetUtcNow().ToUnixTimeMilliseconds()) is { } lagMs)
        {
            text.Add(RoleReport.LagField, lagMs);
        }
    }

    public static void Cluster(InfoText text, KeyValueServer server)
    {
        text.Add("cluster_enabled", text.IsStandalone ? 0 : 1);
        if (text.IsStandalone)
        {
            return;
        }

        if (server.Member.View.IsStandalone)
        {
            text.Add("cluster_standalone", 1);
        }

        if (server.Cluster.Topology.ShardingRequest() > 0)
        {
            text.Add(StandaloneRules.InfoField, 1);
        }

        if (server.Cluster.Topology.Find(server.Cluster.Self) is { Zone: { Length: > 0 } zone })
        {
            text.Add("cluster_zone", zone);
        }

        if (ShardStateSetting.Get(server) is { Length: > 0 } states)
        {
            text.Add(ShardStateSetting.Parameter.Key, states);
        }

        if (server.Unowned.Count() is > 0 and var unowned)
        {
            text.Add("cluster_unowned_keys", unowned);
        }

        if (FeatureLevel.Of(server.Cluster.Topology) is > FeatureLevel.First and var level)
        {
            text.Add(FeatureLevel.InfoField, level);
        }

        if (server.Cluster.Topology is var topology && topology.IsManaged())
        {
            text.Add("cluster_placement", PlacementSettings.Auto);
            text.Add("cluster_sharded", topology.IsSharded() ? 1 : 0);
            if (topology.PlacesByMachine())
            {
                text.Add("cluster_shards", topology.SettingOf(KeyMembers.ShardsKey)!);
            }

            text.Add("cluster_standbys", Ids(topology.IsStandby));
            text.Add("cluster_draining", Ids(topology.IsDraining));
        }

        string Ids(Func<NodeId, bool> isListed) =>
            string.Join(',', topology.Nodes.Select(node => node.Id).Where(isListed).Select(NodeRecord.RespIdOf));
    }

    /// <summary>The consensus state. A static cluster has none.</summary>
    public static void Raft(InfoText text, KeyValueServer server)
    {
        foreach (var (name, value) in server.Cluster.Consensus)
        {
            text.Add(name, value);
        }

        text.Add("topology_version", server.Cluster.Topology.Version);
    }

    public static void Keyspace(InfoText text, KeyValueServer server)
    {
        for (var database = 0; database < Tables.Databases; database++)
        {
            if (server.Store.CountsOf(database) is ( > 0 and var keys, var expiring))
            {
                var hashes = server.Store.VolatileHashesOf(database);
                text.Add(
                    $"db{database}", $"keys={keys},expires={expiring},avg_ttl=0,keys_with_volatile_items={hashes}");
            }
        }
    }

    private static void AddExcess(InfoText text, string name, long bytes, long needed)
    {
        text.Add($"{name}_ratio", (bytes / (double)Math.Max(1, needed)).ToString("F2", CultureInfo.InvariantCulture));
        text.Add($"{name}_bytes", bytes - needed);
    }

    private static string Percent(long part, long whole) => string.Create(CultureInfo.InvariantCulture, $"{100.0 * part / Math.Max(1, whole):F2}%");

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("F6", CultureInfo.InvariantCulture);
}
