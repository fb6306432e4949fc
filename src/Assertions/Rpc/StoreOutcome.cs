using Trefoil.Wire.Grpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>What another node did with records that it was given.</summary>
/// <param name="Status">Not OK: some or all of them may not be there; they may be sent again.</param>
/// <param name="Accepted">How many are durable there.</param>
/// <param name="Refused">Those that it will not take, however often they are sent.</param>
internal sealed record StoreOutcome(GrpcStatus Status, int Accepted, IReadOnlyList<RefusedRecord> Refused)
{
    /// <summary>All of them are durable there.</summary>
    public bool IsCopy => Status.IsOk && Refused.Count == 0;

    /// <summary>That node's map version after it had stored them.</summary>
    internal ulong MapVersion { get; init; }

    /// <summary>The records that one of its own beats, with that one's packed time.</summary>
    internal IReadOnlyList<(int Index, ulong Rival)> Overtaken { get; init; } = [];
}

/// <summary>A record that another node did not take.</summary>
/// <param name="Index">Among those that were sent.</param>
/// <param name="Code">For programs.</param>
/// <param name="Reason">For people.</param>
internal sealed record RefusedRecord(int Index, string Code, string Reason);
