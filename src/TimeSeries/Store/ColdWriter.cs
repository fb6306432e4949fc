using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Puts one flush's changes of the cold index into its batches.</summary>
/// <param name="stored">The store before the flush.</param>
/// <param name="last">The batch with the catalog.</param>
internal sealed class ColdWriter(IOrderedReader stored, OrderedBatch last)
{
    private readonly ColdKeys _keys = new();
    private readonly ColdKeys _lists = new();
    private readonly ByteWriter _row = new();

    public void Put(ColdEntry entry)
    {
        if (entry.Replaces)
        {
            Remove(entry.Series, last);
        }

        _row.Clear();
        ColdRow.Write(_row, entry.Series, entry.Bounds, entry.Shard);
        var row = new ColdRow(_row.Written);
        var name = SeriesKey.MeasurementOf(row.Key);
        last.Put(_keys.Row(row.Number), _row.Written);
        BinaryPrimitives.WriteInt32BigEndian(
            last.Put(_keys.Name(row.Policy, row.Key, row.Shard), sizeof(int)), row.Number);
        last.Put(_keys.Entry(_lists.List(row.Policy, name), row), _row.Written);
        for (var tags = new TagReader(row.Key); tags.MoveNext();)
        {
            last.Put(_keys.Entry(_lists.List(row.Policy, name, tags.Key, tags.Value), row), _row.Written[..sizeof(long)]);
        }
    }

    /// <param name="series">One that the store has in its cold index.</param>
    /// <param name="entries">Removes it from the lists. Replay needs no list, so this batch may go ahead.</param>
    public void Remove(Series series, OrderedBatch entries)
    {
        _row.Clear();
        stored.TryGet(_keys.Row(series.Number), _row);
        var row = new ColdRow(_row.Written);
        var name = SeriesKey.MeasurementOf(row.Key);
        last.Delete(_keys.Row(row.Number));
        last.Delete(_keys.Name(row.Policy, row.Key, row.Shard));
        entries.Delete(_keys.Entry(_lists.List(row.Policy, name), row));
        for (var tags = new TagReader(row.Key); tags.MoveNext();)
        {
            entries.Delete(_keys.Entry(_lists.List(row.Policy, name, tags.Key, tags.Value), row));
        }
    }
}

/// <summary>A series as it was when the flush began that puts it into the cold index.</summary>
/// <param name="Series">It may get further points meanwhile.</param>
/// <param name="Bounds">Of its stored points.</param>
/// <param name="Shard">0 unless the placement splits series.</param>
/// <param name="Replaces">It has been cold before.</param>
internal sealed record ColdEntry(Series Series, TimeBounds Bounds, int Shard, bool Replaces);
