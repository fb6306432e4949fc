using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Persistence;

public sealed class ValueCodecTests : IDisposable
{
    private const long Now = 1_000_000;

    private readonly Keyspace _keys = new();

    /// <summary>Their entries are valid until the test ends.</summary>
    private readonly List<SlotTable> _tables = [];

    public void Dispose() => _tables.ForEach(table => table.Clear());

    [Fact]
    public void Strings_come_back_with_their_expiry() => Prop.ForAll<byte[], int>((bytes, ttl) =>
    {
        var table = NewTable();
        var expireAtMs = ttl > 0 ? Now + ttl : Entry.NoExpiry;
        table.SetString("k"u8, bytes ?? [], expireAtMs);
        var copy = Copy(table);
        return copy.ExpireAtMs == expireAtMs && copy.Text(new byte[20]).SequenceEqual(bytes ?? []);
    }).Check(Seeded.Config);

    [Fact]
    public void Integers_come_back_as_integers() => Prop.ForAll<long>(value =>
    {
        var table = NewTable();
        table.SetInteger("k"u8, value, Entry.NoExpiry);
        var copy = Copy(table);
        return copy.IsInteger && copy.Integer == value;
    }).Check(Seeded.Config);

    [Fact]
    public void Hashes_come_back() => Prop.ForAll<Dictionary<string, string>>(fields =>
    {
        var table = NewTable();
        foreach (var (field, value) in fields.Append(new("always", "one")))
        {
            table.SetField("k"u8, table.Find("k"u8, Now).Hash, Encoding.UTF8.GetBytes(field), Encoding.UTF8.GetBytes(value ?? ""));
        }

        var before = table.Find("k"u8, Now).Hash!;
        var after = Copy(table).Hash!;
        var same = before.Value.Count == after.Value.Count;
        foreach (var field in before)
        {
            same &= after.Value.TryGet(field.Field, 0, out var value) && value.SequenceEqual(field.Value);
        }

        return same;
    }).Check(Seeded.Config);

    [Fact]
    public void Lists_sets_and_sorted_sets_come_back() => Prop.ForAll<string[], byte>((elements, kind) =>
    {
        var distinct = (elements ?? []).Append("always").Select(element => element ?? "").Distinct(StringComparer.Ordinal).ToArray();
        using var writer = new RdbWriter();
        writer.Byte((kind % 3) switch { 0 => RdbType.List, 1 => RdbType.Set, _ => RdbType.SortedSet });
        writer.Count((ulong)distinct.Length);
        foreach (var element in distinct)
        {
            writer.String(Encoding.UTF8.GetBytes(element));
            if (kind % 3 == 2)
            {
                writer.Double(element.Length);
            }
        }

        var table = NewTable();
        table.Restore(ValueCodec.Read(writer.Written, "k"u8, Entry.NoExpiry)!.Value, default);
        var (before, after) = (table.Find("k"u8, Now), Copy(table));
        return before.Type == after.Type && Elements(before).SequenceEqual(Elements(after))
            && Elements(after).Order(StringComparer.Ordinal).SequenceEqual(distinct.Order(StringComparer.Ordinal));
    }).Check(Seeded.Config);

    [Theory]
    [InlineData("020201410141", "a set with a member twice")]
    [InlineData("0100", "an empty list")]
    [InlineData("0402014101420141014300", "a hash with a field twice")]
    [InlineData("0400", "an empty hash")]
    [InlineData("0001410042", "bytes behind the value")]
    [InlineData("13011000", "a stream that is cut short")]
    [InlineData("", "nothing")]
    public void What_is_no_value_is_refused(string hex, string why)
    {
        using var heap = new HeapWatch();
        Assert.True(ValueCodec.Read(Convert.FromHexString(hex), "k"u8, Entry.NoExpiry) is null, why);
        Assert.Equal(0, heap.Bytes);
    }

    [Fact]
    public void A_file_that_fails_within_a_value_leaves_nothing_allocated()
    {
        using var heap = new HeapWatch();
        var reads = 0;
        Assert.Throws<IOException>(() =>
        {
            var reader = new RdbReader(100, (_, _) => reads++ == 0 ? new byte[] { 2, 1, (byte)'a' } : throw new IOException());
            ValueCodec.ReadBody(ref reader, RdbType.List, "k"u8, Entry.NoExpiry);
        });
        Assert.Equal(0, heap.Bytes);
    }

    private static List<string> Elements(KeyEntry entry)
    {
        var found = new List<string>();
        switch (entry.Type)
        {
            case EntryType.List:
                foreach (var element in entry.List!)
                {
                    found.Add(Encoding.UTF8.GetString(element));
                }

                break;
            case EntryType.Set:
                foreach (var member in entry.Set!)
                {
                    found.Add(Encoding.UTF8.GetString(member));
                }

                break;
            default:
                foreach (var member in entry.SortedSet!)
                {
                    Assert.Equal(member.Score, Encoding.UTF8.GetString(member.Member).Length);
                    found.Add(Encoding.UTF8.GetString(member.Member));
                }

                break;
        }

        return found;
    }

    private SlotTable NewTable()
    {
        _tables.Add(new SlotTable(_keys, 0));
        return _tables[^1];
    }

    private KeyEntry Copy(SlotTable table)
    {
        using var writer = new RdbWriter();
        var entry = table.Find("k"u8, Now);
        ValueCodec.WritePayload(writer, entry);
        Assert.True(DumpPayload.TryOpen(writer.Written, out var value));
        var copy = NewTable();
        copy.Restore(ValueCodec.Read(value, "k"u8, entry.ExpireAtMs)!.Value, value);
        return copy.Find("k"u8, Now);
    }
}
