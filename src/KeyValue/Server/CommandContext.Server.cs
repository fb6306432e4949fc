using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Commands;

// This released member points up the layers, so it is declared here. Only this folder may use it.
public sealed partial class CommandContext
{
    /// <summary>The server behind this connection: settings, clients, statistics, cluster view.</summary>
    public KeyValueServer Server { get; internal set; } = null!;
}
