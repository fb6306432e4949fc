using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Walking all keys: SCAN, KEYS, RANDOMKEY.</summary>
internal sealed partial class Keyspace
{
    /// <summary>Expired keys that RANDOMKEY skips before it returns one anyway (Redis' limit).</summary>
    private const int RandomTries = 100;

    private readonly Prng _random;

    /// <summary>Receives one key under its slot's lock. The entry is valid only during the call.</summary>
    internal delegate void KeyVisitor(KeyEntry entry);

    /// <summary>A generator derived from this keyspace's seed, for one command's draws.</summary>
    internal Prng ForkRandom()
    {
        lock (_random)
        {
            return _random.Fork();
        }
    }

    /// <summary>Visits at least <paramref name="count"/> keys from <paramref name="cursor"/>, if there are that many,
    /// and returns the next cursor, or 0 at the end. A cursor is (slot, next hash), so every key present throughout the
    /// scan is visited even if tables grow. Skips expired and hidden keys.</summary>
    internal ulong Scan(ulong cursor, int count, long nowMs, KeyVisitor visit, int database = 0)
    {
        var (first, end) = Tables.Of(Layout.Physical(database));
        var found = new List<Entry>();
        var left = count;
        var from = cursor & uint.MaxValue;
        for (var slot = cursor >> 32; (long)slot < end - first; slot++, from = 0)
        {
            if (_tables[first + (int)slot] is not { } table || CountIn(table.Slot) == 0 || IsHidden(table.Slot))
            {
                continue;
            }

            lock (table)
            {
                found.Clear();
                var next = table.Collect(from, left, found);
                foreach (var entry in found)
                {
                    VisitLive(entry, nowMs, visit);
                }

                if (next <= uint.MaxValue)
                {
                    return (slot << 32) | next;
                }
            }

            left -= found.Count;
            if (left <= 0)
            {
                return (long)slot + 1 < end - first ? (slot + 1) << 32 : 0;
            }
        }

        return 0;
    }

    internal void VisitAll(long nowMs, KeyVisitor visit, int database = 0) => Scan(0, int.MaxValue, nowMs, visit, database);

    /// <summary>A copy of a random key, from a slot weighted by key count; null if there are no keys.</summary>
    internal byte[]? RandomKey(long nowMs, int database = 0)
    {
        var random = ForkRandom();
        byte[]? key = null;
        for (var attempt = 0; attempt < RandomTries; attempt++)
        {
            if (RandomTable(random, Layout.Physical(database)) is not { } table)
            {
                return key;
            }

            lock (table)
            {
                if (table.Count == 0)
                {
                    continue;
                }

                var entry = table.RandomEntry(random);
                key = entry.Key.ToArray();
                if (entry.ExpireAtMs > nowMs)
                {
                    return key;
                }
            }
        }

        return key;
    }

    /// <summary>A slot with keys, weighted by how many it has.</summary>
    private SlotTable? RandomTable(Prng random, int physical) =>
        physical > 0 ? _tables[Tables.Of(physical).First]
        : Draw(_counts, random, HashSlot.Count) is >= 0 and var slot ? _tables[slot]
        : null;

    private static void VisitLive(Entry entry, long nowMs, KeyVisitor visit)
    {
        if (entry.ExpireAtMs > nowMs)
        {
            visit(new KeyEntry(entry));
        }
    }
}
