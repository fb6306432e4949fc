using Google.Protobuf;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Xunit;

namespace Trefoil.Unit.Rpc;

public sealed class BorrowedFieldsTests
{
    [Fact]
    public void The_points_of_a_peer_are_not_copied()
    {
        var request = Request(1 << 20);
        var bytes = request.ToByteArray();
        Assert.Equal(request, Parse(bytes));

        var before = GC.GetAllocatedBytesForCurrentThread();
        Parse(bytes);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 10);
    }

    [Fact]
    public void A_cut_or_changed_request_is_read_as_the_generated_parser_reads_it()
    {
        var whole = Request(5).ToByteArray();
        for (var at = 0; at < whole.Length; at++)
        {
            var changed = Enumerable.Range(0, 256).Select(value => (byte[])[.. whole[..at], (byte)value, .. whole[(at + 1)..]]);
            foreach (var bytes in changed.Append(whole[..at]))
            {
                // A pooled buffer has other bytes behind the request.
                var pooled = new ArraySegment<byte>([.. bytes, .. whole], 0, bytes.Length);
                Assert.Equal(OrNull(() => StorePointsRequest.Parser.ParseFrom(bytes)), OrNull(() => Parse(pooled)));
            }
        }
    }

    private static StorePointsRequest Parse(ArraySegment<byte> bytes) => PointMethods.StorePoints.ParseInPlace!(bytes);

    private static StorePointsRequest? OrNull(Func<StorePointsRequest> parse)
    {
        try
        {
            return parse();
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static StorePointsRequest Request(int pointBytes)
    {
        var points = ByteString.CopyFromUtf8(new string('p', pointBytes));
        var write = new PointWrite { Database = "db", Version = 7, Points = points, HasAcceptedTypes = true };
        return new() { Placement = "any", SchemaIndex = 3, Writes = { write, new PointWrite(), write } };
    }
}
