namespace Trefoil.Rpc.Barriers;

/// <summary>A model's ordered schema. A peer's journal counts only once this node has that peer's schema.</summary>
/// <param name="Index">See <see cref="Replication.Barriers.JournalPage.SchemaIndex"/>.</param>
/// <param name="ReachesAsync">Whether this node's schema has an index, or reaches it within a time.</param>
internal sealed record BarrierSchema(Func<ulong> Index, Func<ulong, TimeSpan, ValueTask<bool>> ReachesAsync)
{
    /// <summary>Of a model without a schema, whose index stays 0.</summary>
    public static BarrierSchema None { get; } = new(() => 0, (index, _) => new(index == 0));
}
