namespace Trefoil.Rpc;

/// <summary>Decides which calls an <see cref="RpcServer"/> answers, whatever their rights. Any thread.</summary>
internal interface ICallFilter
{
    /// <summary>Why no call is answered now; null if calls are.</summary>
    string? Refusal { get; }

    /// <summary>The same for one call.</summary>
    /// <param name="path">The method.</param>
    /// <param name="caller">How the caller describes itself; null if it may be a node of an older release.</param>
    string? RefusalOf(string path, string? caller);
}
