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

    [Fact]
    public void A_product_of_halves_folds_as_the_whole_product_does()
    {
        var random = new Prng(1);
        ulong[] edges = [0, 1, uint.MaxValue, 1ul << 32, ulong.MaxValue << 32, 1ul << 63, ulong.MaxValue];
        ulong[] words = [.. edges, .. Enumerable.Range(0, 200).Select(_ => random.Next())];
        foreach (var (left, right) in words.SelectMany(_ => words, (left, right) => (left, right)))
        {
            Assert.Equal(Math.BigMul(left, right, out var low) ^ low, Hash64.FoldFromHalves(left, right));
        }
    }
}
