using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Blocking;

/// <summary>A command that waits in the queues of its keys until <see cref="ReadyKeys"/> serves it.</summary>
/// <remarks><paramref name="target"/> is an additional key that it writes to.</remarks>
internal abstract class BlockedOnKeys(Connection client, BlockedCommands all, byte[][] keys, byte[]? target = null)
    : BlockedCommand(client, all, static reply => reply.NullArray()), IKeyWaiter
{
    private readonly Keyspace _store = client.Context.Store;
    private readonly int _database = client.Database;
    private readonly HashSet<SlotTable> _tables = [];

    public IReadOnlyList<byte[]> Keys => keys;

    public bool SpansSlots { get; } =
        keys.Append(target ?? keys[0]).Any(key => HashSlot.Of(key) != HashSlot.Of(keys[0]));

    /// <summary>Whether serving the command changes data.</summary>
    public virtual bool Writes => true;

    public virtual bool EndsOnDeletion => false;

    /// <summary>Whether this node is a replica that may serve the command.</summary>
    public bool MayReadReplica => !Writes && (Client.ReadOnly || Client.SeesReplica) && Member.View is var view
        && view.Topology.OwnerOf(HashSlot.Of(keys[0])) is { } owner && Member.HasCopyOf(owner, view);

    /// <summary>Whether the command can be served now that this key has changed. The key may be gone.</summary>
    public abstract bool IsReady(byte[] key, KeyEntry entry);

    /// <summary>Runs the command and writes the reply. The key's table is locked; <c>locks</c>, if given, can join
    /// others.</summary>
    public abstract void Serve(
        SlotTable table, SlotLocks? locks, byte[] key, KeyEntry entry, RespWriter reply, long nowMs);

    /// <summary>Starts waiting. Call under the locks held when the command found nothing, to miss no write.</summary>
    public void Wait(TimeSpan timeout)
    {
        Array.ForEach(keys, key => Await(key));
        Begin(timeout);
        Client.Context.Defer(Answer);
    }

    /// <summary>Queues the command for one of its keys. Returns the key's table, whose lock the caller holds.</summary>
    public SlotTable Await(byte[] key)
    {
        var table = _store.Table(SlotOf(key));
        table.Await(this, key);
        _tables.Add(table);
        return table;
    }

    /// <summary>Leaves all queues. The caller holds <see cref="SlotLocks"/>, or just the table's lock if the command
    /// does not span slots.</summary>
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

    public override string? Redirection() => MayReadReplica ? null : Member.Redirection(HashSlot.Of(keys[0]));

    public override string? Refusal() => Writes ? _store.WriteRefusal : null;

    /// <summary>The table that currently holds a key of the command's database.</summary>
    protected int SlotOf(byte[] key) => _store.SlotOf(_database, key);

    /// <summary>A change to a key that MIGRATE is sending would be lost with it.</summary>
    protected bool IsInFlight(byte[] key) => All.InFlight.Any && All.InFlight.Contains(key);

    protected override void Leave()
    {
        lock (_store.Locks)
        {
            Forget();
        }
    }
}
