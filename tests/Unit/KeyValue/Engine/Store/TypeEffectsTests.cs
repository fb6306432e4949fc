using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Store;

/// <summary>What the log says of lists, sets and sorted sets, applied to an empty store, gives the same contents.</summary>
public sealed class TypeEffectsTests
{
    private const int Slot = 7;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_store_replayed_from_its_log_equals_the_one_that_wrote_it(ulong seed)
    {
        using var heap = new HeapWatch();
        var disk = new MemoryDisk();
        var space = new Keyspace();
        var wal = Open(disk, (_, _) => { });
        space.Log = new KeyLog(wal, 1);
        var random = new Prng(seed);
        for (var step = 0; step < 8000; step++)
        {
            Mutate(space.Table(Slot), random);
        }

        wal.Commit(sync: true);
        var replayed = new Keyspace();
        Open(disk, (lsn, record) => Assert.True(replayed.Apply(lsn, record)));
        Assert.Equal(Contents(space), Contents(replayed));
        Assert.Equal(space.Count, replayed.Count);
        Assert.Equal(space.Table(Slot).LastLsn, replayed.Table(Slot).LastLsn);
        Assert.InRange(replayed.Bytes, space.Bytes * 0.8, space.Bytes * 1.2);
        foreach (var key in space.Table(Slot).Keys(int.MaxValue))
        {
            space.Table(Slot).Remove(key, 0);
        }

        Assert.Equal(0, space.Bytes);
        heap.AssertAccountedBy(replayed.Table(Slot));
    }

    /// <summary>With two entries of one key, defragmentation would leave a freed one in the index.</summary>
    [Theory]
    [InlineData((int)EffectKind.SetField, EntryType.Hash)]
    [InlineData((int)EffectKind.PushTail, EntryType.List)]
    [InlineData((int)EffectKind.AddMember, EntryType.Set)]
    [InlineData((int)EffectKind.SetScore, EntryType.SortedSet)]
    internal void An_effect_on_a_key_of_another_type_replaces_it(int kind, EntryType type)
    {
        using var heap = new HeapWatch();
        var space = new Keyspace();
        space.Table(Slot).SetString("k"u8, "v"u8, Entry.NoExpiry);

        Assert.True(space.Apply(1, Effect((EffectKind)kind, score: 1)));

        Assert.Equal((1, type), (space.Count, space.Table(Slot).Find("k"u8, 0).Type));
        heap.AssertAccountedBy(space.Table(Slot));
    }

    /// <summary>It has no place in the order, so its removal would leave a freed entry in the tree.</summary>
    [Fact]
    public void An_effect_with_a_score_that_is_no_number_is_refused()
    {
        var space = new Keyspace();
        Assert.False(space.Apply(1, Effect(EffectKind.SetScore, double.NaN)));
        Assert.Equal(0, space.Count);
    }

    private static byte[] Effect(EffectKind kind, double score)
    {
        var effect = new EffectWriter();
        effect.Begin(Slot, kind, "k"u8);
        if (kind == EffectKind.SetScore)
        {
            effect.Number(BitConverter.DoubleToInt64Bits(score));
        }
        else if (kind == EffectKind.SetField)
        {
            effect.Bytes("field"u8);
        }

        effect.Bytes("member"u8);
        return effect.Written.ToArray();
    }

    private delegate void Recorded(ulong lsn, ReadOnlySpan<byte> record);

    private static Wal Open(MemoryDisk disk, Recorded recorded)
    {
        var result = Wal.Open(disk, "wal/kv", new WalOptions(), (step, lsn, record) =>
        {
            Assert.Equal(WalStep.Record, step);
            recorded(lsn, record);
        });
        return Assert.IsType<WalOpenResult.Opened>(result).Wal;
    }

    private static void Mutate(SlotTable table, Prng random)
    {
        var grows = random.Below(3) > 0;
        if (random.Below(50) == 0)
        {
            MoveValue(table, random);
            return;
        }

        switch (random.Below(3))
        {
            case 0:
                MutateList(table, random, grows);
                break;
            case 1:
                var key = Bytes($"set:{random.Below(4)}");
                var set = table.Find(key, 0).Set;
                var member = Bytes(random.Below(2) == 0 ? $"{random.Below(700)}" : $"m{random.Below(300)}");
                if (grows)
                {
                    table.AddMember(key, ref set, member);
                }
                else if (set is not null)
                {
                    table.RemoveMember(set.Value, member);
                }

                break;
            default:
                MutateSortedSet(table, random, grows);
                break;
        }
    }

    private static void MoveValue(SlotTable table, Prng random)
    {
        var kind = new[] { "list", "set", "sorted" }[random.Below(3)];
        var (from, to) = (random.Below(3), random.Below(2));
        to += to >= from ? 1 : 0;
        if (random.Below(2) == 0)
        {
            table.Rename(Bytes($"{kind}:{from}"), Bytes($"{kind}:{to}"), 0);
        }
        else
        {
            table.Copy(Bytes($"{kind}:{from}"), Bytes($"{kind}:{to}"), 0);
        }
    }

    private static void MutateList(SlotTable table, Prng random, bool grows)
    {
        var key = Bytes($"list:{random.Below(4)}");
        var list = table.Find(key, 0).List;
        var element = new byte[random.Below(random.Below(20) == 0 ? 5000 : 60)];
        element.AsSpan().Fill((byte)random.Below(256));
        if (list is null || random.Below(2) == 0)
        {
            table.Push(key, list, element, atHead: random.Below(2) == 0);
            return;
        }

        var at = random.Below(list.Value.Count);
        if (grows)
        {
            table.InsertElement(list.Value, at, element);
        }
        else if (random.Below(2) == 0)
        {
            table.SetElement(list.Value, at, element);
        }
        else
        {
            table.RemoveElements(list.Value, at, Math.Min(list.Value.Count - at, random.Below(10)));
        }
    }

    private static void MutateSortedSet(SlotTable table, Prng random, bool grows)
    {
        var key = Bytes($"sorted:{random.Below(3)}");
        var set = table.Find(key, 0).SortedSet;
        var member = Bytes($"m{random.Below(600)}");
        if (grows)
        {
            table.SetScore(key, ref set, member, random.Below(4) == 0 ? random.Fraction() : random.Below(30));
        }
        else if (set is not null && random.Below(10) == 0)
        {
            var rank = random.Below(set.Value.Count);
            table.RemoveRanks(set.Value, rank, Math.Min(set.Value.Count - rank, random.Below(20)));
        }
        else if (set is not null)
        {
            table.RemoveScore(set.Value, member);
        }
    }

    /// <summary>Everything that a reader could see, as text.</summary>
    private static List<string> Contents(Keyspace space)
    {
        var contents = new List<string>();
        foreach (var key in space.Table(Slot).Keys(int.MaxValue))
        {
            var entry = space.Table(Slot).Find(key, 0);
            var parts = new List<string>();
            if (entry.List is { } list)
            {
                foreach (var element in list)
                {
                    parts.Add(Convert.ToHexString(element));
                }
            }

            var members = new List<string>();
            if (entry.Set is { } set)
            {
                foreach (var member in set)
                {
                    members.Add(Encoding.ASCII.GetString(member));
                }
            }

            foreach (var member in entry.SortedSet is { } sorted ? sorted.GetEnumerator() : default)
            {
                parts.Add(string.Create(CultureInfo.InvariantCulture, $"{member.Score:R}={Encoding.ASCII.GetString(member.Member)}"));
            }

            contents.Add($"{Encoding.ASCII.GetString(key)} {entry.Type} {string.Join(',', parts.Concat(members.Order(StringComparer.Ordinal)))}");
        }

        GC.KeepAlive(space);
        contents.Sort(StringComparer.Ordinal);
        return contents;
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);
}
