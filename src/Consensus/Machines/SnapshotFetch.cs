namespace Trefoil.Consensus.Machines;

/// <summary>Asks the other members in turn for a snapshot that includes an entry, and receives it.</summary>
/// <remarks>Raft's own transfer would replace the log, which this node must keep because it may be a voter.</remarks>
internal sealed class SnapshotFetch(MachineContext node, ulong needed, IEnumerable<ulong> members)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Queue<ulong> _members = new(members);
    private SnapshotAssembly? _assembly;
    private ulong _askedOffset;
    private TimeSpan _askAt;
    private TimeSpan _heardAt = node.Now;

    /// <summary>The member that is being asked; 0 if none is left.</summary>
    public ulong Donor => _members.FirstOrDefault();

    public bool IsReceiving => _assembly is not null;

    public Snapshot? Result { get; private set; }

    public void Tick()
    {
        if (Result is null && Donor != 0 && node.Now - _heardAt >= Patience)
        {
            SkipDonor();
        }

        if (Result is null && Donor != 0 && node.Now >= _askAt)
        {
            (_askedOffset, _askAt) = (_assembly?.Received ?? 0, node.Now + MachineConfig.Housekeeping);
            node.Send(Donor, new MachineMessage.Fetch(needed, node.Config.Version, _assembly?.Index ?? 0, _askedOffset));
        }
    }

    public void Take(ulong from, MachineMessage message)
    {
        if (from != Donor || Result is not null)
        {
            return;
        }

        _heardAt = node.Now;
        switch (message)
        {
            case MachineMessage.NoCopy { IsComing: false }: SkipDonor(); break;
            case MachineMessage.Copy { Chunk: var chunk } when chunk.Index >= needed: Add(chunk); break;
        }
    }

    public void Abandon()
    {
        _assembly?.Abandon();
        node.Release(Result);
        (_assembly, _askedOffset, Result) = (null, 0, null);
    }

    private void SkipDonor()
    {
        Abandon();
        _members.Dequeue();
        (_heardAt, _askAt) = (node.Now, node.Now);
    }

    private void Add(RaftMessage.SnapshotChunk chunk)
    {
        if (_assembly?.IsFor(chunk) != true)
        {
            Abandon();
            _assembly = new(chunk, node.Files);
        }

        Result = _assembly.Add(chunk) ? _assembly.Complete() : null;
        var window = (ulong)(node.Config.Raft.SnapshotWindow * node.Config.Raft.SnapshotChunkBytes);
        _askAt = _assembly.Received >= _askedOffset + window ? node.Now : node.Now + MachineConfig.Retry;
    }
}
