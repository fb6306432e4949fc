using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Consensus;

/// <summary>Converts between Raft's types and the log store's.</summary>
internal static class RaftStorageFormat
{
    public static RaftRestore ToRestore(RaftRecovery log) => new(
        log.Term,
        log.Vote,
        log.Commit,
        log.Snapshot is { } s ? ToSnapshot(s) : null,
        [.. log.Entries.Select(ToEntry)],
        null)
    {
        Abstain = log.TornBytes > 0,
    };

    public static Entry ToEntry(StoredEntry entry) => new(entry.Index, entry.Term, (EntryKind)entry.Kind, entry.Data);

    public static Snapshot ToSnapshot(StoredSnapshot stored) =>
        new(stored.Index, stored.Term, ConfigurationOf(stored), stored.Data) { File = stored.File };

    public static RaftWrite ToWrite(Ready ready) => new()
    {
        Ballot = ready.Ballot,
        Snapshot = ready.Snapshot is { } snapshot ? ToStored(snapshot) : null,
        SnapshotReplacesLog = ready.Snapshot is not null,
        Entries = [.. ready.Entries.Select(e => new StoredEntry(e.Index, e.Term, (byte)e.Kind, e.Data))],
        Commit = ready.Commit,
        MustSync = ready.MustSync,
    };

    /// <summary>The first write of a new cluster's log: a snapshot at term 1.</summary>
    public static RaftWrite FirstWrite(Snapshot snapshot) => new()
    {
        Ballot = (1, 0),
        Snapshot = ToStored(snapshot),
        SnapshotReplacesLog = true,
        Commit = snapshot.Index,
        MustSync = true,
    };

    public static StoredSnapshot ToStored(Snapshot snapshot) =>
        new(snapshot.Index, snapshot.Term, ConfigurationCodec.Encode(snapshot.Configuration), snapshot.Data)
        {
            File = snapshot.File,
        };

    private static Configuration ConfigurationOf(StoredSnapshot snapshot) =>
        ConfigurationCodec.TryDecode(snapshot.Configuration.Span, out var configuration)
            ? configuration
            : throw new UnknownFormat("The Raft snapshot has a configuration of a later version");
}
