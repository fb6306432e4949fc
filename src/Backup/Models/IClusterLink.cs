using Trefoil.Sharding;

namespace Trefoil.Backup.Models;

/// <summary>A running cluster, reached with an administrator's credentials. Thread-safe.</summary>
internal interface IClusterLink
{
    /// <summary>The newest topology that a member shows.</summary>
    /// <exception cref="BackupFailure">No member answers.</exception>
    Task<Topology> TopologyAsync(CancellationToken cancellation);

    /// <summary>POSTs to a path of a node's API port, such as <c>/v1/backup/keys/export</c>, and returns the answer.</summary>
    /// <exception cref="BackupFailure">
    /// Any status but 2xx. It is transient for 409, 421, 429, 503 and 504, and if the node is unreachable or silent.
    /// </exception>
    Task<byte[]> CallAsync(NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation);

    /// <summary>Runs <paramref name="step"/>, and repeats it for a limited time while it fails transiently.</summary>
    /// <remarks>The first attempt gets the last known topology, later ones the current one.</remarks>
    Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation);
}
