namespace Trefoil.Backup.Keys;

/// <summary>What one segment of an archive has of keys.</summary>
/// <param name="Sequence">The segment's number.</param>
/// <param name="Changes">Its change records, of any shards.</param>
/// <param name="Cursor">The archiver's cursor after them; empty if it has none yet.</param>
/// <param name="ThroughMs">The archive has all changes of all shards up to this Unix time.</param>
internal sealed record KeySegment(
    long Sequence, IReadOnlyList<ReadOnlyMemory<byte>> Changes, ReadOnlyMemory<byte> Cursor, long ThroughMs);
