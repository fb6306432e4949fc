using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Sync;

/// <summary>A record of a leaf, with its short digest and its last arrival in this store.</summary>
internal readonly record struct LeafRecord(ulong Digest, RecordKey Key, ulong Arrival);
