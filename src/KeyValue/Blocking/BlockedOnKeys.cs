using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Blocking;

/// <summary>A command that waits in the queues of its keys until <see cref="ReadyKeys"/> serves it.</summary>
/// <remarks><paramref name="target"/> is a further key that it writes to.</remarks>
internal abstract class BlockedOnKeys(Connection client, BlockedCommands all, byte[][] keys, byte[]? target = null)
    : BlockedCommand(client, all, static reply => reply.NullArray()), IKeyWaiter
{
    private readonly Keyspace _store = client.Context.Store;
    private readonly int _database = client.Database;
    private readonly HashSet<SlotTable> _tables = [];

    public IReadOnlyList<byte[]> Keys => keys;

    public bool SpansSlots { get; } =
        keys.Append(target ?? keys[0]).Any(key => HashSlot.Of(key) != HashSlot.Of(keys[0]));

    /// <summary>Serving it changes data.</summary>
    public virtual bool Writes => true;

    public virtual bool EndsOnDeletion => false;

    /// <summary>This node is a replica that may answer it.</summary>
    public bool MayReadReplica => !Writes && Client.ReadOnly && Member.View is var view
        && view.Topology.OwnerOf(HashSlot.Of(keys[0])) is { } owner && Member.HasCopyOf(owner, view);

    /// <summary>Whether it has an answer now that one of its keys has changed. The key may be gone.</summary>
    public abstract bool IsReady(byte[] key, KeyEntry entry);

    /// <summary>
    /// Does its work and writes the reply. The key's table is locked; others can be joined if there are locks.
    /// </summary>
    public abstract void Serve(
        SlotTable table, SlotLocks? locks, byte[] key, KeyEntry entry, RespWriter reply, long nowMs);

    /// <summary>
    /// Starts waiting, under the locks under which the command found nothing, so that no write is missed.
    /// </summary>
    public void Wait(TimeSpan timeout)
    {
        Array.ForEach(keys, key => Await(key));
        Begin(timeout);
        Client.Context.Defer(Answer);
    }

    /// <summary>Queues for one of its keys. The caller holds the lock of the table, which is returned.</summary>
    public SlotTable Await(byte[] key)
    {
        var table = _store.Table(SlotOf(key));
        table.Await(this, key);
        _tables.Add(table);
        return table;
    }

    /// <summary>
    /// Leaves all queues. The caller holds <see cref="SlotLocks"/>, or the table of one that spans no slots.
    /// </summary>
    public void Forget(SlotTable? held = null)
    {
        if (held is not null && !SpansSlots)
        {
            held.Forget(this);
            return;
        }

        foreach (var table in _tables)
        {
            lock (table)
            {
                table.Forget(this);
            }
        }
    }

    /// <inheritdoc/>
    public override string? Redirection() => MayReadReplica ? null : Member.Redirection(HashSlot.Of(keys[0]));

    /// <summary>The table that has a key of its database now.</summary>
    protected int SlotOf(byte[] key) => _store.SlotOf(_database, key);

    /// <summary>A change to a key that MIGRATE is sending would be lost with it.</summary>
    protected bool IsInFlight(byte[] key) => All.InFlight.Any && All.InFlight.Contains(key);

    /// <inheritdoc/>
    protected override void Leave()
    {
        lock (_store.Locks)
        {
            Forget();
        }
    }
}
