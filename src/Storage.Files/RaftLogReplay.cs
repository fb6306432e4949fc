using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>Collects the entries of a Raft log while it is replayed, and fits them to the snapshot.</summary>
/// <param name="keepsEntries">If false, only the first entry of each term is kept.</param>
internal sealed class RaftLogReplay(bool keepsEntries)
{
    private const int EntryHeaderSize = sizeof(ulong) + sizeof(byte);
    private readonly List<StoredEntry> _entries = [];
    private bool _malformed;

    public static StoredEntry EntryOf(ulong lsn, ReadOnlySpan<byte> record) =>
        new(lsn, TermOf(record), record[sizeof(ulong)], record[EntryHeaderSize..].ToArray());

    public void Visit(WalStep step, ulong lsn, ReadOnlySpan<byte> record)
    {
        if (step == WalStep.Record)
        {
            _malformed |= record.Length < EntryHeaderSize;
            if (!_malformed && (keepsEntries || _entries.Count == 0 || _entries[^1].Term != TermOf(record)))
            {
                _entries.Add(EntryOf(lsn, record));
            }

            return;
        }

        var kept = step == WalStep.Reset ? 0 : _entries.FindLastIndex(entry => entry.Index < lsn) + 1;
        _entries.RemoveRange(kept, _entries.Count - kept);
    }

    /// <summary>The entries after the snapshot.</summary>
    public IReadOnlyList<StoredEntry> After(StoredSnapshot? snapshot) =>
        keepsEntries ? _entries.FindAll(entry => entry.Index > (snapshot?.Index ?? 0)) : [];

    /// <summary>Finishes what a crash between saving a snapshot and restarting the log left undone; returns a refusal, or null.</summary>
    public string? Reconcile(Wal wal, StoredSnapshot? snapshot)
    {
        if (_malformed)
        {
            return UnknownFormat.Refusal("The Raft log has an entry without a term, from another version");
        }

        var start = snapshot?.Index ?? 0;
        if (wal.FirstLsn > start + 1)
        {
            return $"The Raft log begins at entry {wal.FirstLsn}, but the snapshot ends at {start}: entries between are missing.";
        }

        // The entry at the snapshot's index tells: the same term, the same history (Raft's log matching); else the
        // snapshot came from a leader and replaces a log that ended before it or went another way.
        var agrees = wal.FirstLsn == start + 1
            || (wal.NextLsn > start && _entries.FindLast(entry => entry.Index <= start)!.Term == snapshot!.Term);
        if (!agrees)
        {
            wal.Reset(start + 1, start);
            _entries.Clear();
        }

        return null;
    }

    /// <summary>The ballot is durable before any entry of its term, so an older one was damaged or replaced.</summary>
    public string? Contradiction(string directory, ulong term, StoredSnapshot? snapshot)
    {
        var newest = Math.Max(snapshot?.Term ?? 0, _entries.Count == 0 ? 0 : _entries[^1].Term);
        return newest <= term
            ? null
            : $"The ballot in '{directory}' says term {term}, but the log holds term {newest}: this node could vote twice.";
    }

    private static ulong TermOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64LittleEndian(record);
}
