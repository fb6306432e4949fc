using Trefoil.KeyValue.Commands;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The reply to a negative count of SRANDMEMBER, HRANDFIELD or ZRANDMEMBER, which has any length.</summary>
internal static class RepeatedDraws
{
    /// <summary>An empty bulk string.</summary>
    private const int LeastBytes = 6;

    /// <summary>Hardly any element is shorter than all of so many draws, or of so many for each element.</summary>
    private const int SampleDraws = 1024, DrawsPerElement = 16;

    /// <summary>Writes an array of <paramref name="count"/> draws, each of <paramref name="width"/> elements.</summary>
    /// <remarks><paramref name="size"/> is the number of elements to draw from.</remarks>
    /// <exception cref="ReplyTooLongException">The reply is too long, which mostly the first draws show.</exception>
    public static void Write(RespWriter reply, long count, int size, int width, Action draw)
    {
        ReplyLimit.Require(reply, Math.Min(count, int.MaxValue) * width * LeastBytes);
        reply.Array((int)count * width);
        var (shortest, sample) = (int.MaxValue, Math.Min(SampleDraws, (long)DrawsPerElement * size));
        for (var drawn = 1; drawn <= count; drawn++)
        {
            var mark = reply.Length;
            draw();
            shortest = Math.Min(shortest, reply.Length - mark);
            if (drawn >= sample)
            {
                ReplyLimit.Require(reply, (count - drawn) * shortest);
            }
        }
    }
}
