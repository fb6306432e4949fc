using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.TimeSeries.Http;

namespace Trefoil.Node.Context;

/// <summary>Routes <c>/query</c> on <c>api_port</c> to the InfluxDB port's API, for same-origin pages.</summary>
internal sealed class ApiPortQueries(TimeSeriesApi absent) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<HttpContext, Task> _running = [];
    private TimeSeriesApi? _api;

    /// <summary>The API that answers a request to <c>/query</c>.</summary>
    public IHttpApi Enter(HttpContext context)
    {
        lock (_gate)
        {
            if (_api is null)
            {
                return absent;
            }

            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _running[context] = done.Task;
            context.Response.OnCompleted(() =>
            {
                lock (_gate)
                {
                    _running.Remove(context);
                }

                done.SetResult();
                return Task.CompletedTask;
            });
            return _api;
        }
    }

    public void Open(TimeSeriesApi api)
    {
        lock (_gate)
        {
            _api = api;
        }
    }

    /// <summary>Refuses new queries and ends running ones, since <c>api_port</c> may outlive the store.</summary>
    public async Task CloseAsync(string reason, TimeSpan grace)
    {
        absent.Close(reason);
        Task all;
        lock (_gate)
        {
            (_api, all) = (null, Task.WhenAll(_running.Values));
        }

        await all.WaitAsync(grace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _running.Keys.ToList().ForEach(context => context.Abort());
        }

        await all;
    }

    public void Dispose() => absent.Dispose();
}
