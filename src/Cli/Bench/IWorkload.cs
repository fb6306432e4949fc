using Trefoil.Cli.Output;

namespace Trefoil.Cli.Bench;

/// <summary>The requests of one data model, all on data that belongs to this run.</summary>
internal interface IWorkload : IAsyncDisposable
{
    /// <summary>The number of nodes that get requests.</summary>
    int Nodes { get; }

    /// <summary>Connects, and stores what the reads will ask for.</summary>
    Task<CliFailure?> PrepareAsync(CancellationToken cancellation);

    /// <summary>Commands, claims, points or queries in one request.</summary>
    int ItemsOf(bool isRead);

    /// <returns>Null, or what went wrong.</returns>
    Task<string?> RequestAsync(int client, long number, bool isRead, CancellationToken cancellation);

    /// <summary>Deletes what the run wrote. Returns null, or a message about what remains.</summary>
    Task<string?> CleanUpAsync(CancellationToken cancellation);
}
