using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Commands;

// This released member depends on a higher layer, so it is declared here. Only this folder may use it.
internal sealed partial class CommandContext
{
    /// <summary>The server behind this connection: settings, clients, statistics, cluster view.</summary>
    public KeyValueServer Server { get; internal set; } = null!;
}
