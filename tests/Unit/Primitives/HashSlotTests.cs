using System.Text;
using System.Text.Json;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Primitives;

public class HashSlotTests
{
    [Fact]
    public void The_checksum_has_the_published_check_value() => Assert.Equal(0x31C3, Crc16.Of("123456789"u8));

    [Fact]
    public void The_checksum_of_every_byte_is_its_remainder_by_the_polynomial()
    {
        for (var value = 0; value < 256; value++)
        {
            var remainder = value << 8;
            for (var bit = 0; bit < 8; bit++)
            {
                remainder = (remainder << 1) ^ (remainder >= 0x8000 ? 0x11021 : 0);
            }

            Assert.Equal(remainder, Crc16.Of([(byte)value]));
        }
    }

    [Fact]
    public void The_checksum_of_every_length_is_that_of_the_bitwise_definition()
    {
        var (random, bytes, remainder) = (new Prng(3), new byte[300], 0);
        for (var length = 1; length <= bytes.Length; length++)
        {
            bytes[length - 1] = (byte)random.Below(256);
            remainder ^= bytes[length - 1] << 8;
            for (var bit = 0; bit < 8; bit++)
            {
                remainder = (remainder << 1) ^ (remainder >= 0x8000 ? 0x11021 : 0);
            }

            Assert.Equal(remainder, Crc16.Of(bytes.AsSpan(0, length)));
        }
    }

    /// <summary>Slots computed with Python's <c>binascii.crc_hqx</c>.</summary>
    [Theory]
    [InlineData("", "", 0)]
    [InlineData("trefoil", "trefoil", 9337)]
    [InlineData("größe€", "größe€", 15325)]
    [InlineData("{cart}:7", "cart", 15997)]
    [InlineData("7:{cart}", "cart", 15997)]
    [InlineData("a{b}{c}", "b", 3300)]
    [InlineData("a{{b}}", "{b", 6215)]
    [InlineData("a}b{c}", "c", 7365)]
    [InlineData("a{}{c}", "a{}{c}", 2440)]
    [InlineData("a{b", "a{b", 13340)]
    [InlineData("a}b{", "a}b{", 6027)]
    public void The_first_braces_decide_the_slot_unless_they_are_empty(string key, string hashed, int slot)
    {
        Assert.Equal(slot, Crc16.Of(Encoding.UTF8.GetBytes(hashed)) % 16384);
        Assert.Equal(slot, HashSlot.Of(Encoding.UTF8.GetBytes(key)));
    }

    [Fact]
    [Trait("Tier", "interop")]
    public void All_checksum_and_slot_vectors_hold()
    {
        using var vectors = JsonDocument.Parse(File.ReadAllBytes(SharedData.PathOf("crc16_xmodem_vectors.json")));
        var count = 0;
        foreach (var vector in vectors.RootElement.EnumerateArray())
        {
            var key = Encoding.UTF8.GetBytes(vector.GetProperty("key").GetString()!);
            Assert.Equal(vector.GetProperty("crc16_of_full_key").GetInt32(), Crc16.Of(key));
            Assert.Equal(vector.GetProperty("slot16384_with_hashtag").GetInt32(), HashSlot.Of(key));
            count++;
        }

        Assert.Equal(29, count);
    }
}
