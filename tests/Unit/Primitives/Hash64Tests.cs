using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Primitives;

/// <summary>Shards and stored digests depend on these values, so they never change.</summary>
public sealed class Hash64Tests
{
    [Fact]
    public void Every_length_hashes_as_in_the_first_release()
    {
        byte[] bytes = [.. Enumerable.Range(0, 40).Select(i => (byte)(255 - i))];
        var all = Enumerable.Range(0, 41).Aggregate(0ul, (sum, length) => sum ^ Hash64.Of(bytes.AsSpan(0, length)));
        Assert.Equal((0x63BDCFD1326A7D10ul, 0x3F13A6A067BE3492ul), (Hash64.Of("cpu"u8), all));
    }
}
