using Trefoil.Primitives;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>The state that the parts of one <see cref="SchemaRound"/> share.</summary>
internal sealed class SchemaContext(ISchemaPort port)
{
    public ISchemaPort Port => port;

    public SchemaView View { get; set; } = null!;

    public TimeSpan Now { get; set; }

    public TimeSpan NextTick { get; set; } = TimeSpan.MaxValue;

    /// <summary>Null until the store has a position in the current cluster.</summary>
    public SchemaPosition? Position => port.Position is { } stored && stored.Cluster == View.Cluster ? stored : null;

    public ulong Index => Position?.Index ?? 0;

    /// <summary>The peers that a <see cref="SchemaPoll"/> is asking, and since when. No other poll asks them.</summary>
    public Dictionary<NodeId, TimeSpan> Asked { get; } = [];

    /// <summary>The peers that have kept a change waiting. Changes wait for them only if a quorum needs them.</summary>
    public HashSet<NodeId> Lagging { get; } = [];

    /// <summary>Whether an instant has come. If not, the round is woken at it.</summary>
    public bool IsDue(TimeSpan instant)
    {
        NextTick = instant > Now && instant < NextTick ? instant : NextTick;
        return instant <= Now;
    }
}
