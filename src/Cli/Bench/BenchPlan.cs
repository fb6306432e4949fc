namespace Trefoil.Cli.Bench;

/// <summary>The load of one run. A request is one round trip: a pipeline, a batch or a query.</summary>
/// <param name="Id">Makes the run's key prefix, subject prefix and database its own.</param>
/// <param name="Clients">Requests in flight.</param>
/// <param name="Duration">The time per model; null if <paramref name="Requests"/> ends it.</param>
/// <param name="Requests">The most requests per model.</param>
/// <param name="Batch">Items per request; null for the model's default.</param>
/// <param name="Size">Bytes per value; null for the model's default.</param>
/// <param name="ReadPercent">The share of requests that read.</param>
/// <param name="Keyspace">Distinct keys, series, or subjects to read.</param>
/// <param name="Rate">Requests per second over all clients; null for as many as possible.</param>
internal sealed record BenchPlan(
    string Id, int Clients, TimeSpan? Duration, long Requests, int? Batch, int? Size, int ReadPercent, int Keyspace,
    int? Rate)
{
    /// <summary>Spreads the reads evenly over the requests.</summary>
    public bool IsRead(long request) => (request + 1) * ReadPercent / 100 > request * ReadPercent / 100;

    /// <summary>The key, series or subject of an item: scattered, and the same in every run.</summary>
    public int Pick(long item) => (int)((unchecked((ulong)item * 0x9E3779B97F4A7C15) >> 32) % (ulong)Keyspace);

    /// <summary>The keyspace in parts of about 1 MiB and at most 500 items, to load it or to delete it.</summary>
    public IEnumerable<int[]> Parts() => Enumerable.Range(0, Keyspace).Chunk(Math.Clamp((1 << 20) / (Size ?? 1), 1, 500));
}
