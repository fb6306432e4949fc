using Trefoil.Primitives;

namespace Trefoil.Replication.Hints;

/// <summary>The oldest hints for a member, in the order they came.</summary>
/// <param name="Target">Whom to send them to.</param>
/// <param name="Hints">As they were added; some may have been delivered before.</param>
/// <param name="Next">What follows them.</param>
internal sealed record HintBatch(NodeId Target, IReadOnlyList<ReadOnlyMemory<byte>> Hints, ulong Next);
