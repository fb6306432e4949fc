using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>Writes IDs and entries.</summary>
internal static class StreamReplies
{
    public static void Id(this RespWriter reply, StreamId id)
    {
        Span<byte> text = stackalloc byte[StreamId.MaxLength];
        reply.Bulk(text[..id.Format(text)]);
    }

    public static void Entry(this RespWriter reply, StreamEntry entry)
    {
        reply.Array(2);
        reply.Id(entry.Id);
        reply.Array(2 * entry.FieldCount);
        foreach (var pair in entry)
        {
            reply.Bulk(pair.Field);
            reply.Bulk(pair.Value);
        }
    }

    /// <summary>Writes an array of at most <paramref name="limit"/> entries. The limit must be positive.</summary>
    public static void Entries(this RespWriter reply, StreamRange range, long limit)
    {
        var (mark, count) = (reply.Length, 0);
        foreach (var entry in range)
        {
            reply.Entry(entry);
            if (++count == limit)
            {
                break;
            }
        }

        reply.ArrayAt(mark, count);
    }

    /// <summary>The ID of the first entry of a range; null if it is empty.</summary>
    public static StreamId? FirstId(this StreamRange range)
    {
        var entries = range.GetEnumerator();
        return entries.MoveNext() ? entries.Current.Id : null;
    }
}
