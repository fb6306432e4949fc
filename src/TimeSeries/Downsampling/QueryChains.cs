namespace Trefoil.TimeSeries.Downsampling;

/// <summary>Finds which continuous queries must wait for which. Every node comes to the same result.</summary>
internal static class QueryChains
{
    /// <summary>
    /// For each query, the indexes of those whose output it reads. In a cycle, the newest waits for the older.
    /// </summary>
    /// <param name="queries">Oldest first.</param>
    public static List<int>[] SourcesOf(IReadOnlyList<ContinuousQuery> queries)
    {
        var (sources, isDone) = (new List<int>?[queries.Count], new bool[queries.Count]);
        for (var query = queries.Count - 1; query >= 0; query--)
        {
            Visit(query);
        }

        return sources!;

        // A query that was entered and is not done is further up the path: waiting for it would close a cycle.
        void Visit(int query)
        {
            if (sources[query] is not null)
            {
                return;
            }

            var found = sources[query] = [];
            foreach (var other in Enumerable.Range(0, queries.Count).Where(at => queries[query].Reads(queries[at])))
            {
                Visit(other);
                if (isDone[other])
                {
                    found.Add(other);
                }
            }

            isDone[query] = true;
        }
    }
}
