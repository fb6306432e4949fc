using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>GEOSEARCH, GEOSEARCHSTORE and the GEORADIUS commands.</summary>
internal static class GeoSearch
{
    /// <summary>The approximate size of a result, excluding its name.</summary>
    private const int HitBytes = 64;

    public static void Run(CommandContext context, GeoForm form, bool mayStore)
    {
        if (!context.TryRead<SortedSetValue>(form == GeoForm.Search && mayStore ? 2 : 1, out var set))
        {
            return;
        }

        var query = new GeoQuery(context, form, mayStore, set);
        if (!query.TryParse())
        {
            return;
        }

        var limit = query.Count == 0 ? int.MaxValue : (int)Math.Min(query.Count, int.MaxValue);
        var hits = set is null ? [] : Scan(set.Value, query.Shape(), query.TakesAny ? limit : int.MaxValue);
        if (query.Order != 0)
        {
            hits = [.. hits.OrderBy(hit => query.Order * hit.Distance).Take(limit)];
        }

        if (query.Destination > 0)
        {
            Store(context, query, hits, form == GeoForm.Search ? "geosearchstore"u8 : "georadiusstore"u8);
        }
        else
        {
            Answer(context.Reply, query, hits);
        }
    }

    /// <summary>Reads only the ranges of scores that cover the shape.</summary>
    private static List<Hit> Scan(SortedSetValue set, GeoShape shape, int limit)
    {
        var (hits, bytes) = (new List<Hit>(), 0L);
        foreach (var cell in shape.Cover())
        {
            var (first, end) =
                (set.RankOf(ScoreBound.Below(cell.Scores.First)), set.RankOf(ScoreBound.Below(cell.Scores.End)));
            if (first == end)
            {
                continue;
            }

            foreach (var member in set.Range(first, end - first, reverse: false))
            {
                if (shape.Locate(GeoCell.PointOf(member.Score)) is not { } distance)
                {
                    continue;
                }

                SlabHeap.RequireRoom(bytes += member.Member.Length + HitBytes);
                hits.Add(new Hit(member.Member.ToArray(), member.Score, distance));
                if (hits.Count == limit)
                {
                    return hits;
                }
            }
        }

        return hits;
    }

    private static void Answer(RespWriter reply, GeoQuery query, List<Hit> hits)
    {
        var fields = 1 + (query.WithDistance ? 1 : 0) + (query.WithHash ? 1 : 0) + (query.WithPoint ? 1 : 0);
        reply.Array(hits.Count);
        foreach (var hit in hits)
        {
            if (fields > 1)
            {
                reply.Array(fields);
            }

            reply.Bulk(hit.Member);
            if (query.WithDistance)
            {
                reply.Distance(hit.Distance / query.Unit);
            }

            if (query.WithHash)
            {
                reply.Integer((long)hit.Score);
            }

            if (query.WithPoint)
            {
                reply.Point(GeoCell.PointOf(hit.Score));
            }
        }
    }

    private static void Store(CommandContext context, GeoQuery query, List<Hit> hits, ReadOnlySpan<byte> name)
    {
        using var destination = context.StoreAt(query.Destination, KeyEvents.SortedSet, name);
        var table = context.Table(query.Destination);
        SortedSetValue? stored = null;
        foreach (var hit in hits)
        {
            var score = query.StoresDistance ? hit.Distance / query.Unit : hit.Score;
            table.SetScore(context[query.Destination], ref stored, hit.Member, score);
        }

        context.Reply.Integer(hits.Count);
    }

    /// <summary>The name is a copy, because the destination may be the set that was searched.</summary>
    private readonly record struct Hit(byte[] Member, double Score, double Distance);
}
