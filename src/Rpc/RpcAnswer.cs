using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>What a call came to: a message, or a status that says why there is none.</summary>
/// <param name="Status">OK exactly if there is a message.</param>
/// <param name="Message">The answer.</param>
internal readonly record struct RpcAnswer<T>(GrpcStatus Status, T? Message)
    where T : class
{
    /// <summary>True if there is a message.</summary>
    [System.Diagnostics.CodeAnalysis.MemberNotNullWhen(true, nameof(Message))]
    public bool IsOk => Status.IsOk;

    public static implicit operator RpcAnswer<T>(T message) => new(GrpcStatus.Ok, message);

    public static implicit operator RpcAnswer<T>(GrpcStatus refusal) => new(refusal, null);
}
