namespace Trefoil.Backup.Repository;

/// <summary>What was read, and one sentence for each problem.</summary>
internal sealed record VerifyResult(int Backups, long Chunks, long Segments, long Bytes, IReadOnlyList<string> Problems);

/// <summary>Sent after each object, one at a time.</summary>
internal readonly record struct VerifyProgress(long Objects, long ExpectedObjects, long Bytes);
