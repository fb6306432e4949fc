namespace Trefoil.Cluster.Failover.Clients;

/// <summary>How a primary ends.</summary>
internal enum Loss
{
    Kill,
    Freeze,
    Stop,
    HandOver,
}

/// <summary>A replicated store in the failover benchmark. Its nodes are numbered from 0.</summary>
internal interface IContender : IDisposable
{
    string Name { get; }

    /// <summary>Starts the nodes that do not run, waits until all are in sync, and returns the primary.</summary>
    Task<int> SettleAsync();

    /// <summary>A client that knows only other nodes than this one.</summary>
    Pulse Write(int primary);

    Task SignalAsync(int node, string signal);

    /// <summary>Waits for the end of a node that has been signalled.</summary>
    Task ReapAsync(int node);

    Task HandOverAsync(int primary);
}
