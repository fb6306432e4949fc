using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Models;

/// <summary>Calls that give a slow node up sooner than the link does.</summary>
internal static class LinkDeadline
{
    public static HostPort ApiAddress(this NodeRecord node) => new(node.Endpoints.Host, node.Endpoints.ApiPort);

    /// <summary>As <see cref="IClusterLink.CallAsync"/>. The failure is transient if the answer takes too long.</summary>
    public static async Task<byte[]> CallWithinAsync(
        this IClusterLink link, NodeRecord node, string path, ReadOnlyMemory<byte> body, TimeSpan within,
        TimeProvider time, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        try
        {
            return await link.CallAsync(node, path, body, either.Token);
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            throw new BackupFailure($"{node.ApiAddress()} does not answer within {within.TotalSeconds} s.", error)
            {
                IsTransient = true,
            };
        }
    }
}
