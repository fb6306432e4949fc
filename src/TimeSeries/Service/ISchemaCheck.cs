namespace Trefoil.TimeSeries.Service;

/// <summary>Brings a node's schema up to date before a statement or write is judged by it. Any thread.</summary>
internal interface ISchemaCheck
{
    /// <summary>
    /// See <see cref="Rpc.Barriers.BarrierDriver.PassSchemaAsync"/>. It waits longer if strict. Null unless Raft orders
    /// the schema.
    /// </summary>
    Task<bool>? Confirm(bool isStrict);

    /// <summary>Fetches the peers' schema. Returns whether a majority replied and whether one is required.</summary>
    Task<(bool HasMajority, bool NeedsMajority)> CatchUpAsync();

    /// <summary>Fetches it for a request that names something unknown. False if that lacks a needed majority.</summary>
    Task<bool> RefreshAsync();
}
