using System.Text.Json;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>Ranges as <c>stale_route</c> brings them: whoever went by an old map goes on with them at once, before the change reaches it otherwise.</summary>
/// <remarks>All that have changed since the newest change that the other one knows, never one alone: two maps with the same newest change must be equal.</remarks>
internal static class RangeNews
{
    /// <summary>The member of the problem: base64 of the cluster's id and the ranges.</summary>
    public const string Member = "ranges";

    /// <summary>What a map has that is newer than a change.</summary>
    public static string Write(ClusterMap map, ulong since)
    {
        var newer = map.Ranges.Ranges.Where(range => range.Generation > since).ToList();
        var writer = new ByteWriter();
        writer.Cluster(map.Topology.ClusterId);
        writer.Varint((ulong)newer.Count);
        newer.ForEach(range => RangeCodec.Write(writer, range));
        return Convert.ToBase64String(writer.Written);
    }

    /// <summary>Reads them from the body of an answer; none if they are malformed, or those of another cluster.</summary>
    public static IReadOnlyList<RangeDescriptor> Read(ReadOnlyMemory<byte> problem, ClusterId cluster)
    {
        var text = new Utf8JsonReader(problem.Span);
        try
        {
            while (text.Read())
            {
                if (text.CurrentDepth == 1 && text.TokenType == JsonTokenType.PropertyName && text.ValueTextEquals(Member))
                {
                    return text.Read() && text.TokenType == JsonTokenType.String && text.TryGetBytesFromBase64(out var bytes) ? Read(bytes, cluster) : [];
                }
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // No problem+json: what stands there tells nothing.
        }

        return [];
    }

    private static List<RangeDescriptor> Read(byte[] bytes, ClusterId cluster)
    {
        var reader = new ByteReader(bytes);
        var isOurs = reader.Cluster() == cluster;
        var news = new List<RangeDescriptor>();
        for (var left = reader.Count(MetaRange.MaxRanges); left > 0 && RangeCodec.TryRead(ref reader, out var range); left--)
        {
            news.Add(range);
        }

        return isOurs && reader.Ended ? news : [];
    }
}
