using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Trefoil.Hosting.Services;

/// <summary>Runs one <see cref="ILeaderService"/> whenever this process holds the lease.</summary>
internal sealed class LeaderRunner<TService>(RaftService raft, IServiceScopeFactory scopes, ILoggerFactory logs)
    : BackgroundService
    where TService : ILeaderService
{
    private readonly ILogger _log = logs.CreateLogger(ClusterLog.Category);

    /// <summary>The hand-over begins here, so that its timeout holds even if the service never ends.</summary>
    public override Task StopAsync(CancellationToken cancellationToken)
    {
        raft.StepDown();
        return base.StopAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var (term, lost) = await raft.Leadership.WaitAsync(stoppingToken);
            using var run = CancellationTokenSource.CreateLinkedTokenSource(lost, stoppingToken);
            var pause = await TryRunAsync((long)term, run.Token) ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(1);
            await Task.Delay(pause, TimeProvider.System, run.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> TryRunAsync(long fencingToken, CancellationToken cancellation)
    {
        try
        {
            await using var scope = scopes.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<TService>().RunAsync(fencingToken, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Leadership was lost, or the host is stopping.
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            ClusterLog.ServiceFailed(_log, typeof(TService).Name, error);
            return false;
        }
        finally
        {
            raft.Leadership.EndRun();
        }

        return true;
    }
}
