using System.Buffers;
using System.IO.Pipelines;
using Snappier;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Prometheus.Messages;
using Trefoil.TimeSeries.Query;
using static Google.Protobuf.CodedOutputStream;
using static Google.Protobuf.WireFormat;

namespace Trefoil.TimeSeries.Prometheus;

/// <summary>Sends the answer to a remote read as one Snappy block, without a second copy of it in memory.</summary>
/// <remarks>
/// A block is its length, then elements that only refer back, so those of several blocks can be joined.
/// </remarks>
internal static class ReadAnswerWriter
{
    private const int PieceBytes = 64 << 10;

    public static async Task WriteAsync(List<List<EncodedSeries>> results, PipeWriter to, CancellationToken stop)
    {
        var piece = new ByteWriter();
        piece.Varint((ulong)Checked(results.Sum(result => FieldLength(LengthOf(result)))));
        to.Write(piece.Written);
        piece.Clear();
        foreach (var result in results)
        {
            BeginField(piece, ReadAnswer.ResultsFieldNumber, LengthOf(result));
            foreach (var series in result)
            {
                BeginField(piece, Selected.SeriesFieldNumber, series.Length);
                foreach (var part in series.Parts)
                {
                    piece.Raw(part);
                    if (piece.Length >= PieceBytes)
                    {
                        Compress(piece, to);
                        await to.FlushAsync(stop);
                    }
                }
            }
        }

        Compress(piece, to);
        await to.FlushAsync(stop);
    }

    private static long LengthOf(List<EncodedSeries> result) => result.Sum(series => FieldLength(series.Length));

    private static long FieldLength(long length) => 1 + ComputeInt64Size(length) + length;

    private static long Checked(long length) => length <= int.MaxValue
        ? length
        : throw new QueryFailure("the answer is longer than protobuf's 2 GiB: ask for less time or fewer series");

    private static void BeginField(ByteWriter piece, int number, long length)
    {
        piece.Varint(MakeTag(number, WireType.LengthDelimited));
        piece.Varint((ulong)length);
    }

    private static void Compress(ByteWriter piece, PipeWriter to)
    {
        using var block = Snappy.CompressToMemory(piece.Written);
        to.Write(block.Memory.Span[ComputeLengthSize(piece.Length)..]);
        piece.Clear();
    }
}
