using Trefoil.Backup.Models;

namespace Trefoil.Backup.Settings;

/// <summary>Calls that any one node can serve.</summary>
internal static class AnyNode
{
    /// <summary>Always in the same order, since a static cluster keeps the mark on one node.</summary>
    public static Task<byte[]> CallAnyAsync(
        this IClusterLink link, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation) => link.RetryAsync(
        async topology =>
        {
            foreach (var node in topology.Machines.SkipLast(1))
            {
                try
                {
                    return await link.CallAsync(node, path, body, cancellation);
                }
                catch (BackupFailure failure) when (failure.IsTransient)
                {
                    // The next node may answer.
                }
            }

            return await link.CallAsync(topology.Machines[^1], path, body, cancellation);
        },
        cancellation);
}
