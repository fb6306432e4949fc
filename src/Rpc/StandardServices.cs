using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection;
using Trefoil.Wire.Grpc;
using static Grpc.Health.V1.HealthCheckResponse.Types;
using V1 = Grpc.Reflection.V1;
using V1Alpha = Grpc.Reflection.V1Alpha;

namespace Trefoil.Rpc;

/// <summary>The gRPC health service and server reflection. They answer even while the node refuses calls.</summary>
internal sealed class StandardServices(RpcRoutes routes, Func<bool> isServing, TimeProvider time)
{
    /// <summary>The paths of these services begin with it.</summary>
    public const string PathPrefix = "/grpc.";

    private const string Health = "grpc.health.v1.Health";
    private const string Reflect = "ServerReflectionInfo";
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    public RpcHandler[] Handlers =>
    [
        RpcHandler.Unary<HealthCheckRequest, HealthCheckResponse>(new(Health, "Check", RpcRight.Open), CheckAsync),
        RpcHandler.Streaming<HealthCheckRequest, HealthCheckResponse>(new(Health, "Watch", RpcRight.Open), WatchAsync),
        new("grpc.reflection.v1.ServerReflection", Reflect, RpcRight.ReadClaims,
            () => V1.ServerReflection.Descriptor.File,
            () => V1.ServerReflection.BindService(new Reflection(this))),
        new("grpc.reflection.v1alpha.ServerReflection", Reflect, RpcRight.ReadClaims,
            () => V1Alpha.ServerReflection.Descriptor.File,
            () => V1Alpha.ServerReflection.BindService(new AlphaReflection(this))),
    ];

    /// <summary>Read for each call, because services are added after the start.</summary>
    private ServiceDescriptor[] Descriptors => [.. routes.Handlers
        .SelectMany(handler => handler.File().Services.Where(service => service.FullName == handler.Service))
        .Distinct()
        .OrderBy(service => service.FullName, StringComparer.Ordinal)];

    /// <summary>The empty name stands for the whole server.</summary>
    private ServingStatus StatusOf(string service) =>
        service.Length > 0 && !routes.Handlers.Any(handler => handler.Service == service) ? ServingStatus.ServiceUnknown
        : isServing() ? ServingStatus.Serving
        : ServingStatus.NotServing;

    private Task<RpcAnswer<HealthCheckResponse>> CheckAsync(HealthCheckRequest request, CancellationToken ended) =>
        Task.FromResult<RpcAnswer<HealthCheckResponse>>(StatusOf(request.Service) switch
        {
            ServingStatus.ServiceUnknown => new GrpcStatus(GrpcCode.NotFound, $"unknown service {request.Service}"),
            var status => new HealthCheckResponse { Status = status },
        });

    private async Task<GrpcStatus> WatchAsync(
        HealthCheckRequest request, Func<HealthCheckResponse, ValueTask> send, CancellationToken ended)
    {
        for (ServingStatus? sent = null; ; await Task.Delay(WatchInterval, time, ended))
        {
            if (StatusOf(request.Service) is var status && status != sent)
            {
                await send(new HealthCheckResponse { Status = status });
                sent = status;
            }
        }
    }

    private sealed class Reflection(StandardServices owner) : V1.ServerReflection.ServerReflectionBase
    {
        public override Task ServerReflectionInfo(
            IAsyncStreamReader<V1.ServerReflectionRequest> requestStream,
            IServerStreamWriter<V1.ServerReflectionResponse> responseStream,
            ServerCallContext context) =>
            new ReflectionV1ServiceImpl(owner.Descriptors).ServerReflectionInfo(requestStream, responseStream, context);
    }

    private sealed class AlphaReflection(StandardServices owner) : V1Alpha.ServerReflection.ServerReflectionBase
    {
        public override Task ServerReflectionInfo(
            IAsyncStreamReader<V1Alpha.ServerReflectionRequest> requestStream,
            IServerStreamWriter<V1Alpha.ServerReflectionResponse> responseStream,
            ServerCallContext context) =>
            new ReflectionServiceImpl(owner.Descriptors).ServerReflectionInfo(requestStream, responseStream, context);
    }
}
