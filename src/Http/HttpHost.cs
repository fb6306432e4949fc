using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Trefoil.Http;

/// <summary>One Kestrel server on one port.</summary>
/// <remarks>Not a generic host, which would read an embedding program's settings and take over its signals.</remarks>
internal sealed class HttpHost(KestrelServer kestrel, ServiceProvider services, TimeSpan stopDeadline)
    : IAsyncDisposable
{
    /// <exception cref="IOException">The address is in use or not this machine's.</exception>
    public static async Task<HttpHost> StartAsync(HttpHostOptions options, CancellationToken cancellation)
    {
        var registrations = new ServiceCollection().AddLogging();
        options.Services?.Invoke(registrations);
        var services = registrations.BuildServiceProvider();
        var settings = new KestrelServerOptions { ApplicationServices = services, AddServerHeader = false };
        settings.Limits.MaxRequestBodySize = null; // each route enforces its own limit and names it
        options.Limits?.Invoke(settings.Limits);
        settings.Listen(options.Endpoint, listen =>
        {
            listen.Use(next => connection =>
            {
                connection.Features.Set<IMemoryPoolFeature>(ResponseBuffers.Instance);
                return next(connection);
            });
            if (options.Tls is { } gate)
            {
                listen.Use(next => connection => gate.RunAsync(connection, next));
            }

            options.Listen(listen);
        });
        var app = new ApplicationBuilder(services);
        options.Application?.Invoke(app);
        var kestrel = new KestrelServer(
            Options.Create(settings), options.Transport, services.GetRequiredService<ILoggerFactory>());
        try
        {
            await kestrel.StartAsync(
                new Application(app.Build(), services.GetRequiredService<IServiceScopeFactory>()), cancellation);
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            // Kestrel translates a refused bind, but not a listen that another process won.
            await services.DisposeAsync();
            throw new IOException(error.Message, error);
        }

        return new HttpHost(kestrel, services, options.StopDeadline);
    }

    /// <summary>Closes the port and lets requests finish until the deadline.</summary>
    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(stopDeadline);
        await kestrel.StopAsync(deadline.Token);
        kestrel.Dispose();
        await services.DisposeAsync();
    }

    private sealed class Application(RequestDelegate handle, IServiceScopeFactory scopes)
        : IHttpApplication<DefaultHttpContext>
    {
        /// <summary>Reuses one context for all requests of a connection.</summary>
        public DefaultHttpContext CreateContext(IFeatureCollection contextFeatures)
        {
            var container = contextFeatures as IHostContextContainer<DefaultHttpContext>;
            var context = container?.HostContext ?? new(contextFeatures) { ServiceScopeFactory = scopes };
            container?.HostContext = context;
            context.Initialize(contextFeatures);
            return context;
        }

        public Task ProcessRequestAsync(DefaultHttpContext context) => handle(context);

        public void DisposeContext(DefaultHttpContext context, Exception? exception) => context.Uninitialize();
    }
}
