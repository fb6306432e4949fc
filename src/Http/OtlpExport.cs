using Microsoft.Extensions.Logging;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Trefoil.Security;

namespace Trefoil.Http;

/// <summary>Pushes a registry's metrics to a collector over OTLP/HTTP, on a thread of its own.</summary>
internal sealed partial class OtlpExport : IAsyncDisposable
{
    /// <summary>How long a shutdown waits for the last export.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _stop = new();
    private readonly Task _running;

    private OtlpExport(MetricRegistry metrics, OtlpSettings settings, ResourceBuilder resource, ILogger log) =>
        _running = Task.Factory.StartNew(
            () => Run(metrics, settings, resource, log), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Null if there is no endpoint. Everything must be registered or included by now.</summary>
    public static OtlpExport? Start(
        MetricRegistry metrics, OtlpSettings settings, string service, string instance, ILogger log) =>
        settings.Endpoint.Length == 0 ? null : new(metrics, settings, ResourceBuilder.CreateEmpty().AddService(
            service, serviceVersion: typeof(OtlpExport).Assembly.GetName().Version!.ToString(3),
            serviceInstanceId: instance), log);

    public async ValueTask DisposeAsync()
    {
        _stop.TrySetResult();
        await _running.WaitAsync(StopPatience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(450, LogLevel.Warning, "cannot export metrics to {Collector}: {Reason}. Retrying at every interval")]
    private static partial void ExportFailed(ILogger log, string collector, string reason);

    [LoggerMessage(451, LogLevel.Information, "exporting metrics to {Collector}")]
    private static partial void Exporting(ILogger log, string collector);

    private static OtlpMetricExporter NewExporter(OtlpSettings settings, HttpClient client)
    {
        foreach (var (name, value) in OtlpSettings.Pairs(settings.Headers))
        {
            client.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
        }

        return new(new()
        {
            Protocol = OtlpExportProtocol.HttpProtobuf,
            Endpoint = settings.Url,
            Headers = null, // Not those of OTEL_EXPORTER_OTLP_HEADERS, which are meant for another collector.
            HttpClientFactory = () => client,
        });
    }

    private void Run(MetricRegistry metrics, OtlpSettings settings, ResourceBuilder resource, ILogger log)
    {
        using var outcome = new LastOutcome();
        using var client = new HttpClient(outcome) { Timeout = TimeSpan.FromSeconds(10) };
        using var replay = new TimingReplay(metrics.All);
        var reader = new BaseExportingMetricReader(NewExporter(settings, client));
        using var provider = MetricRegistry.NewProvider().SetResourceBuilder(resource)
            .AddView(instrument => replay.ViewOf(instrument) ?? metrics.ViewOf(instrument)).AddReader(reader).Build();
        bool? wasSent = null;
        do
        {
            replay.CatchUp();
            var isSent = reader.Collect();
            if (isSent && wasSent != true)
            {
                Exporting(log, settings.Url.Authority);
            }
            else if (!isSent && wasSent != false)
            {
                ExportFailed(log, settings.Url.Authority, outcome.Text);
            }

            wasSent = isSent;
        }
        while (!_stop.Task.Wait(settings.IntervalMs));

        replay.CatchUp(); // Disposing the provider exports once more.
    }

    /// <summary>Keeps the reason of a failure, which the exporter reports only as an event.</summary>
    private sealed class LastOutcome() : DelegatingHandler(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        ConnectCallback = (to, cancellation) => TlsDialer.ConnectAsync(null, to, cancellation),
        UseProxy = false,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    })
    {
        public string Text { get; private set; } = "nothing was sent";

        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
            SendAsync(request, cancellationToken).GetAwaiter().GetResult();

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                Text = "no answer in time";
                var response = await base.SendAsync(request, cancellationToken);
                Text = $"HTTP status {(int)response.StatusCode}";
                return response;
            }
            catch (HttpRequestException error)
            {
                Text = error.GetBaseException().Message.TrimEnd('.');
                throw;
            }
        }
    }
}
