using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Reads the changes that have left the <see cref="ChangeBacklog"/> from a held WAL. Thread-safe.</summary>
internal sealed class LoggedChanges(WalHold hold)
{
    private readonly Lock _gate = new();
    private readonly WalFiles _files = hold.Files();

    /// <summary>A page after one LSN, and at most up to a committed one. Null if its first record is gone.</summary>
    public ChangePage? Read(ulong after, ulong last)
    {
        var (records, bytes, reached, loggedMs) = (new List<byte[]>(), 0L, after, 0L);
        lock (_gate)
        {
            for (ulong? before = null; reached != before && reached < last && bytes < ChangePage.FullBytes;)
            {
                before = reached;
                _files.Read(reached + 1, last, ChangePage.FullBytes, Add);
            }
        }

        // A store that replaced a damaged one counts its LSNs anew, so the WAL vouches for no time before its hold.
        return reached == after || !hold.IsOn ? null : new(reached, hold.SinceMs, loggedMs - 1, HasMore: true, records);

        void Add(ulong lsn, ReadOnlySpan<byte> record)
        {
            var reader = new ByteReader(record);
            if (lsn == reached + 1 && bytes < ChangePage.FullBytes && ArchiveNote.TryRead(ref reader) is { } note)
            {
                var changes = LogRecords.ChangesOf(note, reader.Rest);
                records.AddRange(changes);
                (reached, loggedMs) = (lsn, note.LoggedMs);
                bytes += Math.Max(record.Length, changes.Sum(change => (long)change.Length));
            }
        }
    }
}
