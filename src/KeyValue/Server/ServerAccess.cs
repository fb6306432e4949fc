using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Server;

/// <summary>Lets the commands on the whole server reach it. Lower layers cannot name its type.</summary>
internal static class ServerAccess
{
    extension(CommandContext context)
    {
        public KeyValueServer Server => (KeyValueServer)context.Host;
    }
}
