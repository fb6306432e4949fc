using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Store;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Blocking;

/// <summary>A pop that waits for the first of its keys to hold something.</summary>
internal sealed class BlockedPop(Connection client, byte[][] keys, Taking taking)
    : BlockedCommand(client, static reply => reply.NullArray())
{
    private readonly Keyspace _store = client.Context.Store;
    private readonly int _database = client.Database;
    private readonly HashSet<SlotTable> _tables = [];

    /// <summary>In the order in which they were given.</summary>
    public IReadOnlyList<byte[]> Keys => keys;

    /// <summary>What it takes, and how it is told.</summary>
    public Taking Taking => taking;

    /// <summary>Its keys and target may be in different tables, so serving it needs <see cref="SlotLocks"/>.</summary>
    public bool SpansSlots { get; } = keys.Append(taking.Target ?? keys[0]).Any(key => HashSlot.Of(key) != HashSlot.Of(keys[0]));

    /// <summary>The table that has a key of its database now.</summary>
    public int SlotOf(byte[] key) => _store.SlotOf(_database, key);

    /// <summary>Queues for one of its keys. The caller holds the lock of the table, which is returned.</summary>
    public SlotTable Await(byte[] key)
    {
        var table = _store.Table(SlotOf(key));
        table.Await(this, key);
        _tables.Add(table);
        return table;
    }

    /// <summary>Leaves all queues. The caller holds <see cref="SlotLocks"/>, or the table of a pop that spans no slots.</summary>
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
    public override string? Redirection() => Router.Redirection(HashSlot.Of(keys[0]), Client.Context.Server);

    /// <inheritdoc/>
    protected override void Leave()
    {
        lock (_store.Locks)
        {
            Forget();
        }
    }
}
