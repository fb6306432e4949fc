using System.Text;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Values;

/// <summary>Hashes with expiring fields in a table, against dictionaries.</summary>
public sealed class FieldExpiriesTests
{
    [Theory]
    [InlineData(1, 3, 400)]
    [InlineData(2, 300, 3)]
    public void A_table_expires_exactly_the_fields_that_are_due_and_accounts_for_every_byte(
        ulong seed, int keys, int fields)
    {
        using var heap = new HeapWatch();
        var (space, random, model) =
            (new Keyspace(), new Prng(seed), new Dictionary<(string Key, string Field), long>());
        var table = space.Table(0);
        for (var now = 1L; now < 8000; now++)
        {
            Change(table, model, ($"k{random.Below(keys)}", $"f{random.Below(fields)}"), now, random);
            if (now % 500 != 0)
            {
                continue;
            }

            HeapWatch.Defragment(table);
            foreach (var hash in model.GroupBy(field => field.Key.Key))
            {
                var found = table.Find(Bytes(hash.Key), now).Hash!.Value;
                Assert.Equal((hash.Count(), hash.Count(field => field.Value > now)), (found.Count, found.CountAt(now)));
                Assert.All(hash, field => Assert.Equal(field.Value, found.ExpiryOf(Bytes(field.Key.Field))));
            }

            Assert.Equal(model.Keys.ToList().Count(field => model[field] <= now && model.Remove(field)),
                space.ExpireCycle(now, TimeSpan.MaxValue));
            Assert.Equal(model.DistinctBy(field => field.Key.Key).Count(), table.Count);
            Assert.Equal(
                model.Where(field => field.Value != Entry.NoExpiry).DistinctBy(field => field.Key.Key).Count(),
                space.VolatileHashesOf(0));
            heap.AssertAccountedBy(table);
        }

        table.Clear();
        Assert.Equal((0, 0, 0), (heap.Bytes, space.Bytes, space.VolatileHashesOf(0)));
    }

    [Fact]
    public void A_hash_is_no_larger_once_its_last_expiry_is_gone()
    {
        using var heap = new HeapWatch();
        var hash = HashValue.Create([]);
        hash.Set("f"u8, new byte[100]);
        var bytes = hash.Bytes;
        hash.SetExpiry("f"u8, 5);
        Assert.True(hash.Bytes > bytes);
        hash.SetExpiry("f"u8, Entry.NoExpiry);
        Assert.Equal((bytes, 28), (hash.Bytes, hash.Entry.Value.Length));
        heap.Free(hash.Entry);
    }

    private static void Change(
        SlotTable table, Dictionary<(string Key, string Field), long> model, (string Key, string Field) at, long now,
        Prng random)
    {
        using var scope = Garbage.Defer();
        var (key, field) = (Bytes(at.Key), Bytes(at.Field));
        var (hash, time) =
            (table.Find(key, now).Hash, random.Chance(0.2) ? Entry.NoExpiry : now + (50 * random.Below(60)));
        switch (random.Below(8))
        {
            case 0 when hash is not null:
                Assert.Equal(model.Remove(at), table.RemoveField(hash.Value, field));
                break;
            case 1 or 2 when model.ContainsKey(at):
                table.SetFieldExpiry(hash!.Value, field, model[at] = time);
                break;
            case 3 when hash is not null && random.Chance(0.1):
                // The value moves to another entry, is replaced by its copy, and moves back.
                table.SetExpiry(key, random.Chance(0.5) ? Entry.NoExpiry : 1L << 40, now);
                table.Rename(key, "other"u8, now);
                table.Copy("other"u8, key, now);
                table.Rename("other"u8, key, now);
                break;
            default:
                table.SetField(key, hash, field, new byte[random.Below(3)], model[at] = time);
                break;
        }
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);
}
