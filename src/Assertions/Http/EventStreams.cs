using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Service;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>Common handling of server-sent event routes: <c>max_feeds</c>, headers and termination.</summary>
internal sealed class EventStreams(ApiMetrics metrics, CancellationToken stopping)
{
    public CancellationToken Stopping => stopping;

    /// <summary>Runs <paramref name="pump"/> until the client leaves or loses its right, or the port closes.</summary>
    public async Task ServeAsync(Exchange exchange, Func<CancellationToken, Task> pump)
    {
        if (Interlocked.Increment(ref metrics.Feeds) > exchange.Limits.MaxFeeds)
        {
            Interlocked.Decrement(ref metrics.Feeds);
            await exchange.RefuseAsync(
                ProblemCodes.TooManyFeeds, $"{exchange.Limits.MaxFeeds} feeds are open, the limit of max_feeds");
            return;
        }

        var (identity, revoked) = (exchange.Identity, new CancellationTokenSource()); // may be cancelled after the end
        void Check()
        {
            if (NodeLogins.Lack(identity.User, identity.Rule) is not null)
            {
                _ = revoked.CancelAsync();
            }
        }

        try
        {
            identity.Access.Changed += Check;
            Check();
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(exchange.Aborted, stopping, revoked.Token);
            var response = exchange.Context.Response;
            exchange.WriteToken();
            response.ContentType = "text/event-stream";
            response.Headers.CacheControl = "no-store";
            response.Headers["X-Accel-Buffering"] = "no"; // nginx would hold events back
            if (HttpMethods.IsHead(exchange.Context.Request.Method))
            {
                return;
            }

            await pump(ended.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested || revoked.IsCancellationRequested)
        {
            // The stream ends cleanly, and its client reconnects.
        }
        finally
        {
            identity.Access.Changed -= Check;
            Interlocked.Decrement(ref metrics.Feeds);
        }
    }
}
