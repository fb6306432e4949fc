using System.Globalization;
using System.Text.Json;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Primitives;

public class JumpHashTests
{
    /// <summary>Answers computed with the paper's algorithm in Python.</summary>
    [Theory]
    [InlineData(0UL, 77, 0)]
    [InlineData(5UL, 1, 0)]
    [InlineData(5UL, 2, 1)]
    [InlineData(31337UL, 12, 11)]
    [InlineData(20261225UL, 360, 274)]
    [InlineData(4294967305UL, 16384, 4158)]
    [InlineData(9223372036854775819UL, 999983, 838777)]
    [InlineData(18446744073709551614UL, 2147483647, 1696996329)]
    public void A_key_goes_to_its_known_bucket(ulong key, int buckets, int bucket) =>
        Assert.Equal(bucket, JumpHash.Of(key, buckets));

    [Fact]
    [Trait("Tier", "interop")]
    public void All_golden_values_hold()
    {
        using var vectors = JsonDocument.Parse(File.ReadAllBytes(SharedData.PathOf("jump_hash_vectors.json")));
        var count = 0;
        foreach (var vector in vectors.RootElement.EnumerateArray())
        {
            var key = ulong.Parse(vector.GetProperty("key").GetString()!, CultureInfo.InvariantCulture);
            Assert.Equal(vector.GetProperty("bucket").GetInt32(), JumpHash.Of(key, vector.GetProperty("buckets").GetInt32()));
            count++;
        }

        Assert.Equal(328, count);
    }

    [Fact]
    public void One_more_bucket_moves_keys_only_into_it()
    {
        var random = new Prng(1);
        for (var i = 0; i < 1000; i++)
        {
            var (key, buckets) = (random.Next(), 1 + random.Below(500));
            var (before, after) = (JumpHash.Of(key, buckets), JumpHash.Of(key, buckets + 1));
            Assert.True(after == before || after == buckets);
        }
    }

    [Fact]
    public void Without_a_bucket_there_is_no_answer() => Assert.Throws<ArgumentOutOfRangeException>(() => JumpHash.Of(1, 0));
}
