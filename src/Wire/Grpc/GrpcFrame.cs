namespace Trefoil.Wire.Grpc;

/// <summary>The frame of one message of a call, which the gRPC library reads and writes.</summary>
internal static class GrpcFrame
{
    /// <summary>Longest message that is sent or taken, in bytes: what gRPC clients take unless they are told otherwise.</summary>
    public const int MaxMessageBytes = 4 << 20;
}
