using Trefoil.Client;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Counts the keys that the target evicts during an import. One caller at a time.</summary>
/// <remarks>A server that becomes a primary later counts from 0, which can overstate the number.</remarks>
internal sealed class EvictionCount(ImportTarget target)
{
    /// <summary>The field of INFO.</summary>
    public const string Field = "evicted_keys";

    /// <summary>The last counter of each run of a server.</summary>
    private readonly Dictionary<string, long> _seen = [];

    public static string Explain(long keys) => $"the target evicted {keys} keys, because it reached its maxmemory. "
        + "Raise that: the same keys can need more memory than at the source.";

    /// <summary>The keys evicted since the previous call. The first call only sets the start.</summary>
    public async Task<long> TakeAsync(CancellationToken cancellation)
    {
        var evicted = 0L;
        foreach (var info in await target.EverywhereAsync(0, new("INFO", "server", "stats"), cancellation))
        {
            if (info.IsError)
            {
                throw target.Refusal(info, "INFO, which shows whether it evicts keys");
            }

            if (info.Field(Field).Length == 0)
            {
                throw new ImportStopped("the target does not show whether it evicts keys. Name a node with --node.");
            }

            var (run, count) = (info.Field("run_id"), InfoFields.Read(info.Text).Number(Field));
            evicted += Math.Max(0, count - _seen.GetValueOrDefault(run));
            _seen[run] = count;
        }

        return evicted;
    }
}
