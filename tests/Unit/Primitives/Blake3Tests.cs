using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Primitives;

public class Blake3Tests
{
    [Fact]
    public void The_empty_input_has_its_published_hash() => Assert.Equal(
        "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262", Convert.ToHexStringLower(Blake3.Hash([])));

    /// <summary>Lengths around blocks, chunks and tree levels; answers computed with b3sum.</summary>
    [Theory]
    [InlineData(0, "866d0c9e96fef39a")]
    [InlineData(1, "7c4a80d253321268")]
    [InlineData(63, "b43685c6d78bbc14")]
    [InlineData(64, "8fef5448cfff09b0")]
    [InlineData(65, "02651682de47e8f8")]
    [InlineData(700, "e04ce68c6413df0b")]
    [InlineData(1023, "3d6b2ee96ae163b1")]
    [InlineData(1024, "28eb3af614090c51")]
    [InlineData(1025, "128a2e6b7b1f9e60")]
    [InlineData(2048, "eeb3c62b48536089")]
    [InlineData(2049, "7ed2c7f33241c0c5")]
    [InlineData(3500, "30b62749f9c24152")]
    [InlineData(4096, "9b419eb2b237e50e")]
    [InlineData(4097, "29be121f65379073")]
    [InlineData(7168, "de9e505c1551393a")]
    [InlineData(8192, "b6f050915c0a21b2")]
    [InlineData(8193, "82b2e6123b25f0f0")]
    [InlineData(16384, "5a153b7a50fec31e")]
    [InlineData(17000, "6f78d41e4c187abe")]
    [InlineData(33000, "68cba9b547efd69f")]
    [InlineData(250000, "a0882ff9a2b853ff")]
    public void All_three_modes_give_the_known_output(int length, string sha256Prefix)
    {
        var input = Enumerable.Range(0, length).Select(i => unchecked((byte)((i * i) + (i / 256)))).ToArray();
        var outputs = new byte[450];
        Blake3.Hash(input, outputs.AsSpan(0, 150));
        Blake3.KeyedHash(Encoding.ASCII.GetBytes(new string('k', 32)), input, outputs.AsSpan(150, 150));
        Blake3.DeriveKey("trefoil", input, outputs.AsSpan(300));

        Assert.Equal(sha256Prefix, Convert.ToHexStringLower(SHA256.HashData(outputs))[..16]);
    }

    [Fact]
    [Trait("Tier", "interop")]
    public void All_official_vectors_hold_in_all_three_modes()
    {
        using var vectors = JsonDocument.Parse(File.ReadAllBytes(SharedData.PathOf("blake3_test_vectors.json")));
        var key = Encoding.ASCII.GetBytes(vectors.RootElement.GetProperty("key").GetString()!);
        var context = vectors.RootElement.GetProperty("context_string").GetString()!;
        var count = 0;
        foreach (var vector in vectors.RootElement.GetProperty("cases").EnumerateArray())
        {
            var input = Pattern(vector.GetProperty("input_len").GetInt32());
            Check(vector, "hash", output => Blake3.Hash(input, output));
            Check(vector, "keyed_hash", output => Blake3.KeyedHash(key, input, output));
            Check(vector, "derive_key", output => Blake3.DeriveKey(context, input, output));
            count++;
        }

        Assert.Equal(35, count);
    }

    [Fact]
    public void A_key_of_another_length_is_misuse() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => Blake3.KeyedHash(new byte[31], [], new byte[32]));

    [Fact]
    public void A_shorter_output_is_a_prefix_of_a_longer_one()
    {
        var longer = new byte[200];
        Blake3.Hash("trefoil"u8, longer);
        Assert.Equal(Blake3.Hash("trefoil"u8), longer[..32]);
    }

    private static void Check(JsonElement vector, string mode, Action<byte[]> run)
    {
        var expected = Convert.FromHexString(vector.GetProperty(mode).GetString()!);
        var whole = new byte[expected.Length];
        run(whole);
        Assert.Equal(expected, whole);
        var standard = new byte[Blake3.HashSize];
        run(standard);
        Assert.Equal(expected[..Blake3.HashSize], standard);
    }

    private static byte[] Pattern(int length)
    {
        var input = new byte[length];
        for (var i = 0; i < length; i++)
        {
            input[i] = (byte)(i % 251);
        }

        return input;
    }
}
