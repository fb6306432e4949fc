using Trefoil.Admin.Checks;
using Trefoil.Sharding.Copies;

namespace Trefoil.Node.Lifetime;

/// <summary>One of a node's three data models, as <see cref="NodeHost"/> runs it.</summary>
internal interface IDataModel
{
    /// <summary>Recovers the store and starts to serve, unless the model is off. Returns null on success.</summary>
    /// <remarks>Push all cleanup onto <c>NodeContext.Stops</c>, even if the start fails.</remarks>
    Task<StartFailure?> StartAsync(CancellationToken cancellation);

    /// <summary>Why the model cannot take writes now; null if it can or is off. Any thread.</summary>
    string? Unready();

    /// <summary>Hands off data that only this departing node has. Describes what is left; null if nothing.</summary>
    string? Drain();

    /// <summary>The copies that this node lacks and is regaining. Any thread; it must not block.</summary>
    IEnumerable<CopyProgress> Copies() => [];

    /// <summary>What <c>trefoil cluster check</c> should report of this model. Any thread; it must not block.</summary>
    IEnumerable<Finding> Findings() => [];
}
