using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>A method and what answers it.</summary>
internal sealed class RpcHandler
{
    internal RpcHandler(
        string service, string name, RpcRight right, Func<FileDescriptor> file, Func<ServerServiceDefinition> define) =>
        (Path, Service, Right, File, Define) = ($"/{service}/{name}", service, right, file, define);

    /// <summary>The path of the requests that it answers.</summary>
    public string Path { get; }

    internal string Service { get; }

    internal RpcRight Right { get; }

    /// <summary>The .proto file of the request, where reflection looks for the service.</summary>
    internal Func<FileDescriptor> File { get; }

    /// <summary>The method as the gRPC library binds it.</summary>
    internal Func<ServerServiceDefinition> Define { get; }

    /// <summary>One question, one answer.</summary>
    /// <param name="method">Which method.</param>
    /// <param name="answer">Runs on the thread pool; it is told when nobody waits any more.</param>
    public static RpcHandler Unary<TRequest, TResponse>(RpcMethod<TRequest, TResponse> method, Func<TRequest, CancellationToken, Task<RpcAnswer<TResponse>>> answer)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Create(method, MethodType.Unary, (service, bound) => service.AddMethod(bound, async (TRequest request, ServerCallContext _) =>
        {
            RpcAnswer<TResponse> given = default;
            await RpcExchange.Current.RunAsync(async ended => (given = await answer(request, ended)).Status);
            return given.Message!;
        }));

    /// <summary>One question, a stream of answers and a status behind them.</summary>
    /// <param name="method">Which method.</param>
    /// <param name="answer">Sends each message by the function that it is given, which completes when the connection takes more.</param>
    public static RpcHandler Streaming<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, Func<TRequest, Func<TResponse, ValueTask>, CancellationToken, Task<GrpcStatus>> answer)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Create(method, MethodType.ServerStreaming, (service, bound) => service.AddMethod(bound, (TRequest request, IServerStreamWriter<TResponse> stream, ServerCallContext _) =>
        {
            var exchange = RpcExchange.Current;
            return exchange.RunAsync(ended => answer(request, message => exchange.SendAsync(stream, message), ended));
        }));

    /// <summary>
    /// The server's side of an <see cref="RpcDialogue{TRequest, TResponse}"/>. An error ends the call.
    /// </summary>
    internal static RpcHandler Dialogue<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, Func<TRequest, RpcAnswer<TResponse>> answer)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        return Create(method, MethodType.DuplexStreaming, (service, bound) => service.AddMethod(bound, ServeAsync));

        async Task ServeAsync(
            IAsyncStreamReader<TRequest> requests, IServerStreamWriter<TResponse> responses, ServerCallContext _)
        {
            // The first request is read outside the handler, so that it is refused as that of any other call is.
            var exchange = RpcExchange.Current;
            var hasRequest = await requests.MoveNext(CancellationToken.None);
            await exchange.RunAsync(async ended =>
            {
                for (; hasRequest; hasRequest = await exchange.ReceiveAsync(requests))
                {
                    var given = answer(requests.Current);
                    if (!given.IsOk)
                    {
                        return given.Status;
                    }

                    await exchange.SendAsync(responses, given.Message);
                }

                return GrpcStatus.Ok;
            });
        }
    }

    private static RpcHandler Create<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        MethodType type,
        Func<ServerServiceDefinition.Builder, Method<TRequest, TResponse>, ServerServiceDefinition.Builder> add)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        return new RpcHandler(method.Service, method.Name, method.Right, () => new TRequest().Descriptor.File, () =>
        {
            var requests = new Marshaller<TRequest>(
                (_, _) => throw new NotSupportedException(),
                input => RpcExchange.Current.Parse(method.Name, input.PayloadAsReadOnlySequence(), method.ParseInPlace));
            var responses = new Marshaller<TResponse>(
                (message, output) => RpcExchange.Current.Serialize(message, output, method.HasLongResponses),
                _ => throw new NotSupportedException());
            return add(ServerServiceDefinition.CreateBuilder(), new(type, method.Service, method.Name, requests, responses)).Build();
        });
    }
}
