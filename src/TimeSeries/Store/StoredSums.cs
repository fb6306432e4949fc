using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>The sums of all records up to an LSN, and the ranges in which they are wrong.</summary>
internal sealed record SavedSums(ulong Lsn, SumTable Table, List<StaleRange> Stale);

/// <summary>The sums in the ordered store, so that a start need not read the points. One flush uses it at a time.</summary>
/// <remarks>
/// Numbers are little-endian. The key X has the LSN u64, and for each stale range its policy u32, shard u16 and two times.
/// The key of a page is X, a zero byte, the policy, the shard and its first time. For each cell it has the number of its
/// first slice in the page as u16, plus 0x8000 for a whole window, and a <see cref="DigestSum"/>.
/// The sums are void once the store is beyond their LSN, as after a flush by an older release.
/// </remarks>
internal sealed class StoredSums
{
    private const byte Table = (byte)'X';

    /// <summary>Release 0.4.0 keeps sums there, which do not tell policies apart.</summary>
    private const byte OldTable = (byte)'W';

    private const int WholeWindow = 0x8000;

    private SumTable? _saved;

    public static void Void(OrderedBatch batch) => batch.Delete([Table]);

    /// <summary>Null if there are none, or they are void or malformed.</summary>
    public SavedSums? Load(IOrderedStore ordered)
    {
        using var cursor = ordered.Scan([Table], [Table + 1]);
        var header = new ByteReader(cursor.MoveNext() && cursor.Key.Length == 1 ? cursor.Value : []);
        var (lsn, stale) = (header.UInt64(), new List<StaleRange>());
        while (header.Remaining > 0 && !header.Failed)
        {
            stale.Add(new(ReadOwner(ref header), new((long)header.UInt64(), (long)header.UInt64()), lsn: 0));
        }

        _saved = header.Failed || lsn < ordered.AppliedLsn ? null : ReadPages(cursor);
        return _saved is null ? null : new(lsn, _saved, stale);
    }

    /// <summary>Puts what differs from the stored sums into a batch, which must then be written.</summary>
    public void Save(SavedSums sums, IOrderedReader stored, OrderedBatch batch)
    {
        if (_saved is null)
        {
            DeleteAll(stored, batch);
        }

        var (value, before) = (new ByteWriter(), _saved ?? SumTable.Empty);
        value.UInt64(sums.Lsn);
        foreach (var range in sums.Stale)
        {
            Write(value, range.Owner, range.Windows.FirstNs);
            value.UInt64((ulong)range.Windows.LastNs);
        }

        batch.Put([Table], value.Written);
        foreach (var owner in before.Owners.Union(sums.Table.Owners))
        {
            var (old, pages) = (before.PagesOf(owner), sums.Table.PagesOf(owner));
            foreach (var startNs in old.Keys.Where(startNs => !pages.ContainsKey(startNs)))
            {
                batch.Delete(KeyOf(owner, startNs));
            }

            foreach (var (startNs, page) in pages.Where(page => old.GetValueOrDefault(page.Key) != page.Value))
            {
                Write(value, startNs, page);
                batch.Put(KeyOf(owner, startNs), value.Written);
            }
        }

        _saved = sums.Table;
    }

    private static void DeleteAll(IOrderedReader stored, OrderedBatch batch)
    {
        using var cursor = stored.Scan([OldTable], [Table + 1]);
        while (cursor.MoveNext())
        {
            batch.Delete(cursor.Key);
        }
    }

    private static SumTable? ReadPages(OrderedCursor cursor)
    {
        var pages = new Dictionary<PolicyShard, Dictionary<long, SumPage>>();
        while (cursor.MoveNext())
        {
            var key = new ByteReader(cursor.Key[2..]);
            var value = new ByteReader(cursor.Value);
            var (owner, startNs) = (ReadOwner(ref key), (long)key.UInt64());
            var cells = new List<KeyValuePair<SumCell, DigestSum>>();
            while (value.Remaining > 0 && !value.Failed)
            {
                var place = value.UInt16();
                var bits = place >= WholeWindow ? SumCell.WindowBits : SumCell.SliceBits;
                var cell = new SumCell(startNs + ((long)(place % WholeWindow) << SumCell.SliceBits), bits, Version: 0);
                cells.Add(new(cell, DigestSum.Read(ref value)));
            }

            if (!key.Ended || value.Failed)
            {
                return null;
            }

            pages.TryAdd(owner, []);
            pages[owner][startNs] = new SumPage(cells, cell => cell);
        }

        return new(pages);
    }

    private static PolicyShard ReadOwner(ref ByteReader reader) => new(reader.UInt32(), reader.UInt16());

    private static ReadOnlySpan<byte> KeyOf(PolicyShard owner, long startNs)
    {
        var key = new ByteWriter();
        key.Raw([Table, 0]);
        Write(key, owner, startNs);
        return key.Written;
    }

    private static void Write(ByteWriter writer, PolicyShard owner, long timeNs)
    {
        writer.UInt32(owner.Policy);
        writer.UInt16((ushort)owner.Shard);
        writer.UInt64((ulong)timeNs);
    }

    private static void Write(ByteWriter value, long startNs, SumPage page)
    {
        value.Clear();
        foreach (var (cell, sum) in new SumPage(page.Cells, cell => cell with { Version = 0 }).Cells)
        {
            value.UInt16((ushort)(((cell.StartNs - startNs) >> SumCell.SliceBits) + (cell.IsWindow ? WholeWindow : 0)));
            sum.Write(value);
        }
    }
}
