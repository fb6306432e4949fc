using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Handlers.Cluster;
using Trefoil.KeyValue.Handlers.Data;
using Trefoil.KeyValue.Handlers.Geo;
using Trefoil.KeyValue.Handlers.HyperLogLog;
using Trefoil.KeyValue.Handlers.Session;
using Trefoil.KeyValue.Handlers.Streams;
using Trefoil.KeyValue.Migration;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Scripting;
using Trefoil.KeyValue.Scripting.Functions;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.KeyValue.Tracking;

namespace Trefoil.KeyValue.Server;

/// <summary>Every handler of a server, each with the services that it uses.</summary>
internal static class AllCommands
{
    public static IEnumerable<CommandBinding> Of(KeyValueServer server) =>
    [
        .. DataCommands.Bindings,
        .. TypeCommands.Bindings,
        .. AccessCommands.Bindings,
        .. BitCommands.Bindings,
        .. HyperLogLogCommands.Bindings,
        .. GeoCommands.Bindings,
        .. ObjectCommands.Bindings,
        .. new SortCommands(server.Guard).Bindings,
        .. new BlockingPops(server.Blocked).Bindings,
        .. new StreamCommands(server.Blocked).Bindings,
        .. new ConnectionCommands(server.Guard).Bindings,
        .. new ClientCommands(server.Clients, server.Guard.Access).Bindings,
        .. new WaitCommands(server.Clients, server.Monitors, server.Pause, server.Blocked).Bindings,
        .. new PubSubCommands(server.Guard, server.PubSub, server.Publishes).Bindings,
        .. new TrackingCommands(server.Tracking).Bindings,
        .. new AclCommands(server.Guard).Bindings,
        .. new TransactionCommands(server.Dispatcher.Transactions).Bindings,
        .. new ScriptCommands(server.Busy, server.Scripts).Bindings,
        .. new FunctionCommands(server.Busy, server.Functions).Bindings,
        .. new MigrateCommand(server.Migrations).Bindings,
        .. new ClusterCommands(server.Store, server.Handover, server.Diagnostics.Traffic, server.Guard)
            .Bindings.Select(binding => binding.Name.StartsWith("cluster", StringComparison.Ordinal)
                ? RelayCommands.ClusterOnly(binding) : binding),
        .. RelayCommands.Bindings,
        .. ServerCommands.Bindings,
        .. SaveCommands.Bindings,
        .. ShutdownCommand.Bindings,
        .. CommandLogCommands.Bindings,
        .. LatencyCommands.Bindings,
        .. MemoryCommands.Bindings,
        .. CommandCommands.Bindings,
    ];
}
