using Trefoil.Backup.Models;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>The end of a promotion or switchover.</summary>
internal static class Activation
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits briefly until the nodes that answer know their role, so that the next write is taken.</summary>
    public static async Task AwaitAsync(
        IClusterLink link, ClusterRole active, TimeProvider time, CancellationToken cancellation)
    {
        var roles = new RoleClient(link, time);
        using var patience = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        var all = link.RetryAsync(topology => Task.WhenAll(topology.Machines.Select(AwaitNodeAsync)), either.Token);
        await ((Task)all).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task<bool> AwaitNodeAsync(NodeRecord node)
        {
            while (true)
            {
                try
                {
                    await roles.SettleAsync(node, active, either.Token);
                    return true;
                }
                catch (BackupFailure failure) when (failure.Status == 503)
                {
                    await Task.Delay(Pause, time, either.Token);
                }
            }
        }
    }
}
