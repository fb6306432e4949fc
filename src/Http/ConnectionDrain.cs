namespace Trefoil.Http;

/// <summary>Ends the connections of a stopping server's HTTP ports without losing a request.</summary>
/// <remarks>
/// A proxy cannot repeat a write that it sent on a connection just as the server closed it. So the ports first stop
/// listening, and close each connection only after a response that says so.
/// </remarks>
internal sealed class ConnectionDrain
{
    /// <summary>Longer than the proxies in deploy/ keep an idle connection.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _begun = new();

    /// <summary>Completes when the ports must stop listening.</summary>
    public Task Begun => _begun.Task;

    /// <summary>Drains if there is a shutdown delay, which says that a load balancer is in front.</summary>
    public Task RunAsync(TimeSpan shutdownDelay, TimeProvider time)
    {
        if (shutdownDelay <= TimeSpan.Zero)
        {
            return Task.CompletedTask;
        }

        _begun.TrySetResult();
        return Task.Delay(shutdownDelay < Longest ? shutdownDelay : Longest, time);
    }
}
