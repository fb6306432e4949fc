namespace Trefoil.Node.Lifetime;

/// <summary>One of a node's three data models, as <see cref="NodeHost"/> runs it.</summary>
internal interface IDataModel
{
    /// <summary>Recovers the store and starts to serve, unless the model is off. Null on success.</summary>
    /// <remarks>Whatever must be stopped goes on <see cref="NodeContext.Stops"/>, also if the start fails.</remarks>
    Task<StartFailure?> StartAsync(CancellationToken cancellation);

    /// <summary>Why the model cannot take writes now; null if it can or is off. Any thread.</summary>
    string? Unready();

    /// <summary>On a node that is being removed: sends on data that only it has. Names what is left, or null.</summary>
    string? Drain();
}
