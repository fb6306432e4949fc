using Trefoil.Storage.Files;

namespace Trefoil.Consensus.Machines;

/// <summary>Has snapshots made, stores those whose outcomes are confirmed, and trims the log behind them.</summary>
internal sealed class Compaction(MachineContext node, ApplyQueue queue)
{
    /// <summary>The numbers of rejected commands stay in memory until a snapshot covers them.</summary>
    private const int MaxRejected = 1 << 20;

    private readonly List<Snapshot> _replaced = []; // but perhaps still being sent
    private MachineInput.Written? _written;
    private int _epoch; // of the last capture
    private ulong _previousIndex;
    private ulong _wanted;

    /// <summary>The snapshot in the store; null before this node has any state.</summary>
    public Snapshot? Current { get; private set; }

    public ulong Index => Current?.Index ?? 0;

    /// <summary>Asks for a snapshot that includes this entry.</summary>
    public void Want(ulong index) => _wanted = Math.Max(_wanted, index);

    public void Take(MachineInput.Written written)
    {
        queue.EndCapture();
        _written = written;
    }

    /// <summary>Takes over a snapshot that Raft and the store have.</summary>
    public void Replace(Snapshot snapshot)
    {
        if (Current is not null)
        {
            _replaced.Add(Current);
        }

        (_previousIndex, Current) = (Index, snapshot);
    }

    /// <summary>Gives a snapshot of applied entries to Raft and the store.</summary>
    public void Publish(Snapshot snapshot)
    {
        Replace(snapshot);
        node.Raft.Compact(snapshot, (ulong)node.Config.KeepEntries);
        Persist(new() { Snapshot = RaftStorageFormat.ToStored(snapshot) });
    }

    public void Tick()
    {
        if (_written is not null && _epoch != queue.Epoch)
        {
            node.Release(_written.Snapshot);
            _written = null;
        }

        if (_written is var (snapshot, digest) && node.Outcomes.IsConfirmed(digest))
        {
            Publish(snapshot);
            node.State.Rejected.RemoveAll(number => number <= digest.Commands);
            node.Note($"saved a snapshot of {snapshot.Length} bytes at log entry {snapshot.Index}");
            _written = null;
        }

        Want(node.State.UncheckedThrough);
        if (IsDue())
        {
            _epoch = queue.Epoch;
            queue.Capture();
        }

        Trim();
    }

    public void CloseUnused()
    {
        node.Raft.DropStaleTransfers();
        foreach (var unused in _replaced.FindAll(each => node.Raft.SnapshotsInUse.All(used => used.File != each.File)))
        {
            _replaced.Remove(unused);
            node.Release(unused);
        }
    }

    private bool IsDue()
    {
        var isUnderWay = queue.IsCapturing || _written is not null;
        if (isUnderWay || !queue.HasState || node.Outcomes.Difference is not null || queue.Handed <= Index)
        {
            return false;
        }

        var isWanted = _wanted > Index && _wanted <= queue.Handed;
        var isLogLong = queue.LogBytes >= Math.Max(node.Config.CompactBytes, Current!.Length);
        return isWanted || isLogLong || node.State.Rejected.Count > MaxRejected;
    }

    /// <summary>One file in a round, so that none is long.</summary>
    private void Trim()
    {
        if (node.Files.NextTrim is not { } next || next + (ulong)node.Config.KeepEntries > Index)
        {
            return;
        }

        // A member that is catching up has until the next snapshot.
        if (next <= Math.Max(_previousIndex, node.Raft.NeededFrom))
        {
            Persist(new() { KeepFrom = next });
        }
    }

    private void Persist(RaftWrite write) =>
        node.Effects.Add(new MachineEffect.Persist(write with { Commit = node.Raft.CommitIndex }));
}
