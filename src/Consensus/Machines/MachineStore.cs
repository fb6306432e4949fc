using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Consensus.Machines;

/// <summary>Who a node is. A node with an empty directory is a new one, so it cannot vote twice.</summary>
/// <param name="Node">Its low half is the Raft id.</param>
/// <param name="Boot">Counts the starts.</param>
/// <param name="ClusterName">The name under which the directory was created.</param>
/// <param name="Group">The id of the group's founder; none before this node has joined.</param>
/// <param name="Pledge">Its promise to another candidate, while there is no group.</param>
internal sealed record MachineIdentity(NodeId Node, uint Boot, string ClusterName, ClusterId Group, Pledge Pledge);

/// <summary>What a node finds in its files.</summary>
/// <param name="Identity">Who it is.</param>
/// <param name="Files">Its log, and its folder of snapshots.</param>
/// <param name="Snapshot">Where its state machine starts; null if it has no state yet.</param>
/// <param name="State">After the last entry that is known to be committed.</param>
/// <param name="Restore">Starts Raft there, so that only later entries are in memory.</param>
internal sealed record MachineStart(
    MachineIdentity Identity, RaftFiles Files, Snapshot? Snapshot, ReplicatedState State, RaftRestore Restore);

/// <summary>The files of a <see cref="MachineNode"/>: <c>member</c> with its identity, and the Raft store.</summary>
internal sealed class MachineStore : IDisposable
{
    private const string IdentityFile = "member", Log = "raft";
    private const byte Format = 1;
    private const string Remedy = "If the other nodes are well, start this one with an empty directory.";

    private readonly IDisk _disk;
    private readonly SnapshotFolder _snapshots;
    private RaftStore? _log;

    private MachineStore(IDisk disk) => (_disk, _snapshots) = (disk, RaftStore.SnapshotsIn(disk, Log));

    /// <summary>Opens or creates the files, and counts this start.</summary>
    /// <exception cref="IOException">The disk failed, or the files are damaged or another cluster's.</exception>
    public static (MachineStore Store, MachineStart Start) Open(
        IDisk disk, string clusterName, Prng random, long segmentBytes = 8 << 20)
    {
        var known = ReadIdentity(disk);
        if (known is not null && (known.ClusterName != clusterName || disk.List(Log).Count == 0))
        {
            throw new IOException(known.ClusterName != clusterName
                ? $"It belongs to the cluster '{known.ClusterName}'. Use that name, or another directory."
                : $"The Raft log in '{Log}' is missing. {Remedy}");
        }

        var store = new MachineStore(disk);
        try
        {
            var options = new WalOptions { SegmentBytes = segmentBytes, PreallocatesOnSync = true };
            var opened = RaftStore.Open(disk, Log, options, store._snapshots);
            if (opened is not RaftOpenResult.Opened(var log, var recovery))
            {
                throw new IOException($"{((RaftOpenResult.Refused)opened).Refusal} {Remedy}");
            }

            store._log = log;
            if (known is null && recovery.Term > 0)
            {
                throw new IOException($"The file '{IdentityFile}' is missing. {Remedy}");
            }

            var identity = known is null
                ? new(new(random.Next(), Math.Max(1, random.Next())), 1, clusterName, ClusterId.None, default)
                : known with { Boot = known.Boot + 1 };

            // Only a founder writes its log before its group.
            identity = identity.Group.IsNone && recovery.Snapshot is not null ? AsFounder(identity) : identity;
            store.Perform(new MachineEffect.SaveIdentity(identity));
            return (store, Replay(identity, new(log, store._snapshots), RaftStorageFormat.ToRestore(recovery)));
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    public static MachineIdentity AsFounder(MachineIdentity identity) =>
        identity with { Group = new(identity.Node.High, identity.Node.Low) };

    /// <summary>Performs a persistent effect; false if it is of another kind.</summary>
    public bool Perform(MachineEffect effect)
    {
        switch (effect)
        {
            case MachineEffect.Persist persist:
                _log!.Write(persist.Write);
                return true;
            case MachineEffect.SaveIdentity { Identity: var identity }:
                var writer = new ByteWriter();
                writer.Byte(Format);
                writer.Node(identity.Node);
                writer.UInt32(identity.Boot);
                writer.Text(identity.ClusterName);
                writer.Cluster(identity.Group);
                writer.Varint(identity.Pledge.Candidate);
                writer.Varint(identity.Pledge.Attempt);
                AtomicFile.Write(_disk, IdentityFile, writer.Written);
                return true;
            default:
                return false;
        }
    }

    /// <inheritdoc cref="RaftStore.CloseDroppedWith"/>
    public void CloseDroppedWith(Action<IDisposable> close) => _log!.CloseDroppedWith(close);

    /// <summary>Marks a clean stop, so that later damage is not taken for a torn tail.</summary>
    public void Seal(ulong commit) => _log!.Seal(commit);

    public void Dispose()
    {
        _log?.Dispose();
        _snapshots.Dispose();
    }

    /// <summary>Null if no node has used this directory.</summary>
    public static MachineIdentity? ReadIdentity(IDisk disk)
    {
        var file = AtomicFile.Read(disk, IdentityFile);
        if (file is not AtomicFileResult.Found found)
        {
            return file is AtomicFileResult.Corrupt corrupt ? throw new IOException(corrupt.Refusal) : null;
        }

        var reader = new ByteReader(found.Content.Span);
        var format = reader.Byte();
        var identity = new MachineIdentity(
            reader.Node(), reader.UInt32(), reader.Text(byte.MaxValue), reader.Cluster(),
            new(reader.Varint(), reader.Varint()));
        return format == Format && reader.Ended
            ? identity
            : throw new UnknownFormat($"The file '{IdentityFile}' has format {format}");
    }

    private static MachineStart Replay(MachineIdentity identity, RaftFiles files, RaftRestore stored)
    {
        if (stored.Snapshot is not { } snapshot)
        {
            return new(identity, files, null, new(), stored);
        }

        var state = ReplicatedState.Read(snapshot).State;
        foreach (var entry in files.ReadAll(snapshot.Index + 1, stored.Commit))
        {
            state.Apply(entry);
        }

        var uncommitted = files.ReadAll(state.Index + 1, files.LastIndex).ToList();
        return new(identity, files, snapshot, state, stored with { Snapshot = state.Head, Entries = uncommitted });
    }
}
