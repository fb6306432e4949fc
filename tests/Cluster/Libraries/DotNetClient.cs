using StackExchange.Redis;
using Trefoil.Cluster.Sharing;

namespace Trefoil.Cluster.Libraries;

/// <summary>StackExchange.Redis, on which all the .NET libraries are built, given one address.</summary>
internal static class DotNetClient
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    public static ConfigurationOptions Options(this SharedClusters servers, Entry entry) =>
        ConfigurationOptions.Parse(
            $"127.0.0.1:{servers.Port(entry)},connectTimeout=60000,syncTimeout=60000,asyncTimeout=60000");

    public static Task<ConnectionMultiplexer> ConnectAsync(this SharedClusters servers, Entry entry) =>
        ConnectionMultiplexer.ConnectAsync(servers.Options(entry));
}
