using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Consensus;

/// <summary>What a <see cref="RaftNode"/> with a large state leaves on its disk: older entries, and snapshots.</summary>
internal sealed class RaftFiles(RaftStore log, SnapshotFolder snapshots)
{
    private const int ReadBytes = 1 << 20;

    public ulong FirstIndex => log.FirstIndex;

    public ulong LastIndex => log.NextIndex - 1;

    /// <inheritdoc cref="RaftStore.NextTrim"/>
    public ulong? NextTrim => log.NextTrim;

    /// <summary>About so many bytes of stored entries, and at least one.</summary>
    public List<Entry> Read(ulong from, ulong last, int bytes)
    {
        var entries = log.Read(from, last, bytes).ConvertAll(RaftStorageFormat.ToEntry);
        var first = entries.Count > 0 ? entries[0].Index : 0;
        Invariant.Check(first == from, "the Raft store has the entries that left memory", first, from);
        return entries;
    }

    public IEnumerable<Entry> ReadAll(ulong from, ulong last)
    {
        while (from <= last)
        {
            foreach (var entry in Read(from, last, ReadBytes))
            {
                from++;
                yield return entry;
            }
        }
    }

    /// <summary>Any thread.</summary>
    public RaftSnapshotWriter CreateSnapshot(Snapshot head) => snapshots.Create(RaftStorageFormat.ToStored(head));
}
