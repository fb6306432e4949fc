using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>The <see cref="SchemaPosition"/> that a node is asked to reach, or that it has reached.</summary>
internal sealed record SchemaStatus(ulong Index, ulong Confirmed = 0, bool HasHints = false)
{
    /// <summary>How many proposals of the asking node in a row have been outdated by those of others.</summary>
    public uint Losses { get; init; }

    public bool Covers(SchemaStatus wanted) => Index >= wanted.Index && Confirmed >= wanted.Confirmed;
}

/// <summary>The effects of a <see cref="SchemaRound"/>, which a node or the simulator performs.</summary>
/// <remarks>Each callback is an input of the round. It comes once and later, unless the process stops.</remarks>
internal interface ISchemaPort
{
    /// <summary>The store's durable position.</summary>
    SchemaPosition? Position { get; }

    /// <summary>Whether this node holds points for other nodes.</summary>
    bool HasHints { get; }

    /// <summary>Applies entries of the log, and makes them durable with the position.</summary>
    void Store(IReadOnlyList<byte[]> entries, SchemaPosition position, Action done);

    void Plan(IReadOnlyList<StoreChange> changes, Action<SchemaPlan> done);

    /// <summary>See <see cref="SchemaRegisters.LastOverdue"/>.</summary>
    void FindOverdue(Action<ulong> done);

    /// <summary>Calls a peer's <see cref="SchemaRound.Answer"/>; null on failure. Both observe the other's clock.</summary>
    void Ask(ShardNode peer, SchemaStatus wanted, Action<SchemaStatus?> done);

    /// <summary>Exchanges all records with a peer; true if both have all of them afterwards.</summary>
    void Compare(ShardNode peer, Action<bool> done);

    void Propose(Func<RequestId, TopologyCommand> build, Action<CommandResult> done);
}
