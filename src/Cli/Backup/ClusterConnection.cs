using Trefoil.Backup;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>A cluster with all its models, reached through the API port at a URL.</summary>
internal sealed class ClusterConnection : IDisposable
{
    public const string TopologyPath = "/v1/backup/cluster/topology";

    /// <summary>The timeout for one call, which moves a few MiB. After it, another node is tried.</summary>
    private static readonly TimeSpan CallPatience = TimeSpan.FromSeconds(45);

    private readonly AssertClient _probe;
    private readonly ClusterLink _link;

    public ClusterConnection(Uri url, ServerAccess access, TimeProvider time)
    {
        // Credentials that were given for https are never sent in plaintext.
        var members = access with { Options = access.Options with { UseTls = access.Options.UseTls || url.Scheme == "https" } };
        _probe = new(url, time, access);
        _link = new(new(url.IdnHost, url.Port), member => members.Http(member, CallPatience), time);
        Cluster = BackupCluster.Of(_link, _link.Clock);
    }

    public BackupCluster Cluster { get; }

    /// <summary>Runs <paramref name="work"/> if the cluster can be reached.</summary>
    public static async Task<BackupOutcome> UseAsync(
        Uri url, ServerAccess access, TimeProvider time, Func<BackupCluster, Task<BackupOutcome>> work,
        CancellationToken cancellation)
    {
        using var connection = new ClusterConnection(url, access, time);
        return await connection.ProbeAsync(cancellation) is { } refused
            ? BackupOutcome.Of(refused)
            : await work(connection.Cluster);
    }

    /// <summary>Fails at once, with the remedy, if the address, the TLS options or the login are wrong.</summary>
    public async Task<CliFailure?> ProbeAsync(CancellationToken cancellation)
    {
        var (_, failure) = await _probe.SendAsync(TopologyPath, [], "application/octet-stream", cancellation);
        return failure;
    }

    public void Dispose()
    {
        _probe.Dispose();
        _link.Dispose();
    }
}
