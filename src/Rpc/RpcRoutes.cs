using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Trefoil.Rpc;

/// <summary>The gRPC library's endpoint for each method, by path. Methods can be added while the server runs.</summary>
/// <remarks>An endpoint is built on its first call, so a node's start does not pay for it.</remarks>
internal sealed class RpcRoutes(IServiceProvider services) : IEndpointRouteBuilder
{
    private readonly Lock _binding = new();
    private volatile Dictionary<string, (RpcHandler Handler, Lazy<RequestDelegate> Endpoint)> _routes = []; // replaced whole

    public IServiceProvider ServiceProvider => services;

    public ICollection<EndpointDataSource> DataSources { get; } = [];

    public IEnumerable<RpcHandler> Handlers => _routes.Values.Select(route => route.Handler);

    public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(services);

    /// <summary>One thread adds.</summary>
    public void Add(IEnumerable<RpcHandler> handlers)
    {
        var routes = new Dictionary<string, (RpcHandler, Lazy<RequestDelegate>)>(_routes);
        foreach (var handler in handlers)
        {
            routes.Add(handler.Path, (handler, new(() => Bind(handler))));
        }

        _routes = routes;
    }

    public (RequestDelegate Endpoint, RpcRight Right)? Find(string path) =>
        _routes.TryGetValue(path, out var route) ? (route.Endpoint.Value, route.Handler.Right) : null;

    private RequestDelegate Bind(RpcHandler handler)
    {
        lock (_binding)
        {
            DataSources.Clear();
            this.MapGrpcService(handler.Define());
            return DataSources.SelectMany(source => source.Endpoints)
                .Single(endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is not null).RequestDelegate!;
        }
    }
}
