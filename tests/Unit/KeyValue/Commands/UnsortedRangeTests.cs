using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Commands;

/// <summary>SORT with BY nosort and LIMIT reads only the range that it returns.</summary>
public sealed class UnsortedRangeTests
{
    private const int Elements = 20_000;

    [Theory]
    [InlineData("RPUSH k #")]
    [InlineData("ZADD k # #")]
    public void A_short_range_of_a_large_value_allocates_little(string add)
    {
        using var session = new RespSession();
        for (var i = 0; i < Elements; i++)
        {
            session.Call(add.Replace("#", $"{i}", StringComparison.Ordinal));
        }

        Assert.Equal(RespSession.Encode("7", "8"), session.Call("SORT k BY nosort LIMIT 7 2"));
        Assert.Equal(RespSession.Encode("1", "0"), session.Call("SORT k BY nosort DESC LIMIT 19998 5"));
        Assert.Equal("*0\r\n", session.Call("SORT k BY nosort LIMIT 20000 5"));
        var before = GC.GetAllocatedBytesForCurrentThread();
        session.Call("SORT k BY nosort LIMIT 7 2");
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Elements);
    }
}
