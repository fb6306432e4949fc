using System.Security.Cryptography;
using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Hosting.Services;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting;

/// <summary>Moves a replicated state between files and data directories that no process is using.</summary>
/// <remarks><see cref="IReplicated{TMachine}.ExportAsync"/> exports from a running group.</remarks>
public static class ClusterBackup
{
    /// <summary>Writes the state of a stopped process to a file, with every command in its log applied.</summary>
    /// <param name="dataDir">Its <see cref="ClusterOptions.DataDir"/>.</param>
    /// <param name="machine">A new instance of the state machine.</param>
    /// <param name="file">Replaced atomically.</param>
    /// <param name="acceptOtherOutcomes">Exports even if this instance has other outcomes than the group had.</param>
    /// <returns>Where the log ends. Of several directories, the one with the highest pair is the newest.</returns>
    /// <exception cref="IOException">The directory is in use or damaged, or the file cannot be written.</exception>
    /// <exception cref="InvalidOperationException">The instance has other outcomes than the group had.</exception>
    public static (long Term, long Index) Export(
        string dataDir, IStateMachine machine, string file, bool acceptOtherOutcomes = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(dataDir);
        ArgumentNullException.ThrowIfNull(machine);
        var directory = TypedPath.Expand(dataDir);
        var identity = (Directory.Exists(directory) ? MachineStore.ReadIdentity(new FileDisk(directory)) : null)
            ?? throw new IOException($"'{dataDir}' is not the DataDir of a process: it has no file 'member'.");
        using var held = Lock(directory);
        using var target = FolderOf(file, FileAccess.ReadWrite);
        var (store, start) = Open(directory, identity.ClusterName);
        using (store)
        {
            var snapshot = MachineExport.Export(start, new HostedMachine(machine), target, acceptOtherOutcomes);
            return ((long)snapshot.Term, (long)snapshot.Index);
        }
    }

    /// <summary>Founds a new group from an export, in the directory of one process. Start the others empty.</summary>
    /// <param name="file">The export.</param>
    /// <param name="dataDir">A directory that no process has used.</param>
    /// <param name="clusterName">The new group's <see cref="ClusterOptions.Name"/>.</param>
    /// <exception cref="IOException">The file is no intact export, or the directory cannot be used.</exception>
    public static void Import(string file, string dataDir, string clusterName = "default")
    {
        ArgumentException.ThrowIfNullOrEmpty(dataDir);
        if (OptionRules.ProblemOfName(clusterName) is { } problem)
        {
            throw new ArgumentException(problem, nameof(clusterName));
        }

        using var source = FolderOf(file, FileAccess.Read);
        var (stored, refusal) = source.Open();
        var exported = RaftStorageFormat.ToSnapshot(stored ?? throw new IOException(refusal is null
            ? $"There is no file '{file}'."
            : $"'{file}' is not an export, or is damaged or cut short. Copy it again, in binary mode."));
        _ = ReplicatedState.Read(exported); // An unknown format must not leave a directory behind.

        var directory = TypedPath.Expand(dataDir);
        using var held = Lock(directory);
        if (MachineStore.ReadIdentity(new FileDisk(directory)) is not null)
        {
            throw new IOException($"A process has used '{dataDir}'. Import into an empty directory.");
        }

        var (store, start) = Open(directory, clusterName);
        using (store)
        {
            // Terms are fencing tokens. The old group may have had elections since the export, and the file may have
            // been imported before, but no group has an election every millisecond.
            var term = (ulong)Math.Max(0, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
            MachineExport.Import(exported, store, start, term);
        }
    }

    internal static SnapshotFolder FolderOf(string file, FileAccess access)
    {
        ArgumentException.ThrowIfNullOrEmpty(file);
        var path = Path.GetFullPath(TypedPath.Expand(file));
        var directory = Path.GetDirectoryName(path);
        var tag = Path.GetRandomFileName();
        return Directory.Exists(directory) && !Directory.Exists(path)
            ? new(new FileDisk(directory) { Access = access }, Path.GetFileName(path)) { Tag = tag }
            : throw new IOException($"'{file}' must be a file in a directory that exists.");
    }

    private static DirectoryLock Lock(string directory) => DirectoryLock.TryAcquire(directory, out _)
        ?? throw new IOException($"The directory '{directory}' is in use. Stop its process first.");

    private static (MachineStore Store, MachineStart Start) Open(string directory, string clusterName) =>
        MachineStore.Open(
            new FileDisk(directory), clusterName,
            new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)))));
}
