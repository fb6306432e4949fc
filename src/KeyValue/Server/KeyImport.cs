using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Eviction;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Server;

/// <summary>Imports the keys of a file that an operator gave one member into the whole shard.</summary>
/// <remarks>Loaded keys are in no WAL, so an election would ignore them and the winner's snapshot would replace them.
/// They stay in <see cref="SnapshotFiles.Import"/> until this node begins an epoch (a replica requests a hand-over),
/// and are then logged normally. A shard that has keys is left unchanged. The file is never deleted.</remarks>
internal sealed class KeyImport(ShardMember member, MemoryLimit memory, SnapshotSchedule schedule, KeyStorage storage)
{
    private const int RetryMs = 1000;

    private int _isPending = storage.Disk.Exists(SnapshotFiles.Import) ? 1 : 0;
    private Task _handOver = Task.CompletedTask;
    private long _askAtMs;

    /// <summary>On the I/O thread, about ten times a second.</summary>
    public void Tick(long nowMs)
    {
        if (Volatile.Read(ref _isPending) == 0 || !_handOver.IsCompleted || nowMs < _askAtMs)
        {
            return;
        }

        if (_askAtMs == 0)
        {
            _askAtMs = nowMs;
            member.Warn($"{SnapshotFiles.Import} is imported once this node is the primary. Until then, write no keys");
        }

        if (member.Store.TotalCount > 0 && TryClaim())
        {
            _handOver = Task.Run(() => Refuse("its shard has keys already. Run FLUSHALL there first"));
        }
        else if (member.View.IsInSet && member.Replication.Status is
        { Role: ReplicaRole.Replica, LinkUp: true, Consistent: true, LastLsn: > 0 } status
            && status.LastLsn >= status.PrimaryLsn)
        {
            _askAtMs = nowMs + RetryMs;
            _handOver = member.Cluster.HandOverAsync(CancellationToken.None).AsTask();
        }
    }

    /// <summary>On the replica's thread, when an epoch has begun and before the gate opens.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Run()
    {
        if (member.Store.TotalCount > 0 || !TryClaim())
        {
            return;
        }

        var aside = member.Store.Another();
        var limit = memory.LimitAside(aside);
        using var workers = new ReplayWorkers(storage.RunsInPlace);
        var load = SnapshotReader.Load(storage.Disk, SnapshotFiles.Import, aside, workers, limit);
        if ((limit is { IsExceeded: true } ? "it does not fit. Raise the memory limit" : load.Refusal ?? Misfit(aside)) is { } problem)
        {
            aside.Discard();
            Refuse(problem);
            return;
        }

        foreach (var note in load.Notes)
        {
            member.Warn(note);
        }

        Restore(aside);
        storage.Log.CommitAll();
        storage.Log.WaitUntilDurable();
        SnapshotFiles.Publish(storage.Disk, SnapshotFiles.Import, SnapshotFiles.Imported);
        schedule.IsScheduled |= !storage.Log.IsWritten; // without a log, only a snapshot keeps them
        member.Warn($"{load.Keys} keys were imported. "
            + $"{SnapshotFiles.Imported} can be deleted once the replicas have them");
    }

    private string? Misfit(Keyspace aside)
    {
        aside.IsStandalone = true; // so that its layout counts
        return aside.CountsOf(0).Keys < aside.Count && !member.View.IsStandalone
            ? "it has keys in databases other than 0, which only a standalone cluster has"
            : aside.Layout.Physical(0) > 0 && !member.View.IsStandalone
            ? "its database 0 was swapped, so only a standalone cluster can load it"
            : null;
    }

    /// <summary>The store is empty, so it can adopt the file's layout.</summary>
    private void Restore(Keyspace aside)
    {
        if (member.View.IsStandalone)
        {
            using var hold = member.Store.Locks.Enter();
            Catalog.SetLayout(member.Store.Locks.Join(Tables.Catalog), aside.Layout);
            member.Store.ReadLayout();
        }

        foreach (var from in Enumerable.Range(0, Tables.Count).Select(aside.ExistingTable).OfType<SlotTable>())
        {
            var table = member.Store.Table(from.Slot);
            lock (table)
            {
                table.RestoreAll(from);
            }
        }
    }

    private bool TryClaim() => Interlocked.Exchange(ref _isPending, 0) == 1;

    private void Refuse(string problem)
    {
        member.Warn($"the keys of {SnapshotFiles.NotImported} are not imported: {problem}. "
            + "Then stop this node, rename the file to import.rdb and start it again");
        SnapshotFiles.Publish(storage.Disk, SnapshotFiles.Import, SnapshotFiles.NotImported);
    }
}
