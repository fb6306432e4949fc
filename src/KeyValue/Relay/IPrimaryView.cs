namespace Trefoil.KeyValue.Relay;

/// <summary>What a <see cref="PrimarySearch"/> knows of the cluster, on a node or in a gateway. Thread-safe.</summary>
internal interface IPrimaryView
{
    RelayPaths Paths { get; }

    SearchQueue Searches { get; }

    /// <summary>Signals when to check again. Read it before checking.</summary>
    Task Changed { get; }

    /// <summary>The cluster is standalone, and this process does not serve as its primary.</summary>
    bool MustRelay { get; }

    /// <summary>How long a connection waits for a primary.</summary>
    TimeSpan Patience { get; }

    /// <summary>Why there is no primary, or why it cannot be reached.</summary>
    string Obstacle { get; }
}
