using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Http;

/// <summary>
/// Has a read answered by owners with all claims that a quorum has acknowledged, or else refuses or marks it.
/// </summary>
internal sealed class QuorumReads(AssertionCluster cluster)
{
    public static readonly Invalid NoQuorum = new(ProblemCodes.OwnersUnreachable, "", IncompleteAnswer.Refusal);

    /// <summary>
    /// Runs a read, and again with other readers if one fails or a range moves before the answer begins.
    /// </summary>
    public async Task AnswerAsync(Exchange exchange, Func<Task> read)
    {
        for (var turn = 1; ; turn++)
        {
            var refusal = await FindReadersAsync(exchange, exchange.Rule);
            exchange.Retry =
                exchange.Map.Readers is not null && turn < MergedReads.MaxTurns ? Retry.Allowed : Retry.Never;
            await (refusal is null ? read() : exchange.RefuseAsync(refusal));
            if (exchange.Retry != Retry.Wanted)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Sets the request's map and its <see cref="ClusterMap.Readers"/>, or marks it. Null unless it is refused.
    /// </summary>
    /// <param name="exchange">The request.</param>
    /// <param name="rule">What the client asks for; null if the request can take no marked answer.</param>
    /// <param name="failed">Nodes that have already failed it.</param>
    public async Task<Invalid?> FindReadersAsync(Exchange exchange, ReadRule? rule, List<NodeId>? failed = null)
    {
        var map = exchange.Map = cluster.Map;
        if (map.IsAlone)
        {
            return null;
        }

        var barriers = cluster.Barriers;
        var isStrict = rule?.AllowsMark(barriers.AllowsStaleReads) != true;
        var hasTimedOut = true;
        var scope =
            new ReadScope(ownership => RangesOf(exchange, ownership)) { IsByNode = true, Excluded = failed ?? [] };
        while (exchange.TimeLeft > TimeSpan.Zero)
        {
            var (limit, share) = (isStrict ? BarrierDriver.StrictWait : barriers.DefaultWait, exchange.TimeLeft * 0.6);
            var search =
                await barriers.FindReadersAsync(scope, isStrict, limit < share ? limit : share, exchange.Aborted);
            if (!search.IsComplete)
            {
                hasTimedOut = search.HasTimedOut;
                break;
            }

            map = exchange.Map = await cluster.MapSinceAsync(search.Version, exchange.Aborted);
            if (map.RangesVersion == search.Version)
            {
                exchange.Map = map.ReadingFrom(search.WholeReaders());
                return null;
            }
        }

        if (isStrict)
        {
            return NoQuorum with { Reason = IncompleteAnswer.RefusalOf(hasTimedOut, mayBeStale: rule is not null) };
        }

        exchange.Context.Response.Headers[IncompleteAnswer.Header] = IncompleteAnswer.Warning;
        return null;
    }

    private static IReadOnlyList<RangeDescriptor> RangesOf(Exchange exchange, Ownership map) =>
        exchange.Subject is { } subject && map.Ranges is [.., var last]
            ? [.. map.OfShard(SubjectShard.Of(subject.Span, last.Shard + 1)).Where(range => range.Contains(subject.Span))]
            : map.Ranges;
}
