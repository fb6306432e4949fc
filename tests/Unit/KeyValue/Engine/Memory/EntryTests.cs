using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Memory;

public sealed class EntryTests
{
    private static readonly int[] Lengths = [0, 1, 255, 256, 70_000];

    [Fact]
    public void An_entry_keeps_its_parts_apart_in_every_layout_and_when_it_changes_to_another()
    {
        using var heap = new HeapWatch();
        var layouts = Lengths.SelectMany(key => new[] { (key, -1L), (key, Entry.NoExpiry) }).ToList();
        foreach (var ((keyLength, expiry), length) in layouts.SelectMany(one => Lengths.Select(value => (one, value))))
        {
            var (key, value) = (Filled(keyLength, 'k'), Filled(length, 'v'));
            var entry = Entry.Create(key, value, expiry);
            entry.Clock = 0xFFFFFF;
            AssertHolds(entry, key, value, expiry);
            Assert.Equal(0xFFFFFFu, entry.Clock);
            foreach (var (otherLength, otherExpiry) in layouts)
            {
                var other = entry.With(Filled(otherLength, 'o'), otherExpiry);
                AssertHolds(other, Filled(otherLength, 'o'), value, otherExpiry);
                other.Free();
            }

            heap.Free(entry);
        }
    }

    [Fact]
    public void A_growing_string_is_padded_with_zeros_as_far_as_its_room_goes()
    {
        using var heap = new HeapWatch();
        var entry = Entry.CreateZeroed("k"u8, 10, Entry.NoExpiry, grows: true);
        entry.Value.Fill((byte)'v');
        var moved = entry.With("other"u8, 5);

        Assert.True(moved.TryGrow(20));
        Assert.False(moved.TryGrow(21));

        AssertHolds(moved, "other"u8, [.. Filled(10, 'v'), .. new byte[10]], 5);
        heap.Free(entry, moved);
    }

    [Fact]
    [Trait(Testing.Soak.Trait, "only")]
    public void The_longest_key_can_hold_the_longest_string()
    {
        using var heap = new HeapWatch();
        var key = new byte[512 << 20];
        var entry = Entry.CreateZeroed(key, key.Length, 5, grows: true);
        entry.Value[^1] = 1;

        Assert.Equal((key.Length, key.Length, 5), (entry.Key.Length, entry.Value.Length, entry.ExpireAtMs));
        Assert.Equal(key.Length - 1, entry.Value.IndexOfAnyExcept((byte)0));
        heap.Free(entry);
    }

    private static byte[] Filled(int length, char with) => [.. Enumerable.Repeat((byte)with, length)];

    private static void AssertHolds(Entry entry, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiry)
    {
        Assert.True(entry.Key.SequenceEqual(key) && entry.Value.SequenceEqual(value));
        Assert.Equal((EntryType.String, expiry), (entry.Type, entry.ExpireAtMs));
    }
}
