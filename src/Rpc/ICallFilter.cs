namespace Trefoil.Rpc;

/// <summary>Decides which calls an <see cref="RpcServer"/> answers, whatever their rights. Any thread.</summary>
internal interface ICallFilter
{
    /// <summary>Why no call is answered now; null if calls are.</summary>
    string? Refusal { get; }

    /// <summary>The same for one call.</summary>
    /// <param name="path">The method.</param>
    /// <param name="caller">How the caller describes itself; empty if it does not.</param>
    string? RefusalOf(string path, string caller);
}
