using Google.Protobuf;

namespace Trefoil.Rpc;

/// <summary>A call as its service describes it: what its caller and its server have in common.</summary>
/// <typeparam name="TRequest">What is asked, one message.</typeparam>
/// <typeparam name="TResponse">What is answered: one message, or a stream of them.</typeparam>
/// <param name="Service">Package and service, as in <c>stemedb.sync.v1.SyncService</c>.</param>
/// <param name="Name">As in the service's description.</param>
/// <param name="IsForMembers">Where the cluster has a secret, the caller must prove that it knows it (<see cref="CallProof"/>).</param>
internal sealed record RpcMethod<TRequest, TResponse>(string Service, string Name, bool IsForMembers = false)
    where TRequest : IMessage<TRequest>, new()
    where TResponse : IMessage<TResponse>, new()
{
    private readonly RpcRight _declared = RpcRight.Admin;

    /// <summary>Every method of Trefoil is declared with its right.</summary>
    internal RpcMethod(string service, string name, RpcRight right)
        : this(service, name, right == RpcRight.Peer) => _declared = right;

    internal RpcRight Right => IsForMembers ? RpcRight.Peer : _declared;

    /// <summary>Parses a request in a pooled buffer, to which it may refer until its handler ends. Not for dialogues.</summary>
    internal Func<ArraySegment<byte>, TRequest>? ParseInPlace { get; init; }

    /// <summary>A response may exceed the usual limit, because one stored value in it can.</summary>
    internal bool HasLongResponses { get; init; }

    /// <summary>The path of the HTTP/2 request.</summary>
    public string Path { get; } = $"/{Service}/{Name}";
}
