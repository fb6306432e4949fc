using System.Runtime.InteropServices;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>The changes that a batch makes to the list of arrivals, in the layout that the store has.</summary>
internal sealed class StagedArrivals(IOrderedReader store, OrderedBatch batch)
{
    private readonly Dictionary<ulong, List<byte>> _runs = []; // by their ends; walked only into a sorted batch
    private readonly ByteWriter _key = new();
    private readonly ByteWriter _value = new();

    public StoreLayout Layout { get; set; }

    /// <param name="arrival">It is the newest.</param>
    /// <param name="isErased">The record's id stands in <see cref="StoreKeys.Erased"/>.</param>
    public void Append(Arrival arrival, bool isErased)
    {
        Span<byte> buffer = stackalloc byte[1 + RecordKey.MaxSize];
        if (Layout.IsCompact)
        {
            RunOf(arrival.Number).AddRange(ArrivalRun.Encode(arrival, isErased, buffer));
        }
        else
        {
            batch.Put(StoreKeys.Arrival(_key, arrival.Number), buffer[..arrival.Key.Write(buffer)]);
        }
    }

    /// <summary>Puts an older arrival into its run, which has no entry for it.</summary>
    public void Insert(Arrival arrival, bool isErased)
    {
        var run = RunOf(arrival.Number);
        var entry = ArrivalRun.Encode(arrival, isErased, stackalloc byte[1 + RecordKey.MaxSize]);
        run.InsertRange(Find(run, arrival.Number).Start, entry);
    }

    public void Remove(ulong number)
    {
        if (number >= Layout.Watermark)
        {
            batch.Delete(StoreKeys.Arrival(_key, number));
        }

        TryRemoveFromRun(number);
    }

    /// <summary>Notes that the id of a claim has moved to <see cref="StoreKeys.Erased"/>.</summary>
    public void MarkErased(Arrival claim)
    {
        if (TryRemoveFromRun(claim.Number))
        {
            Insert(claim, isErased: true);
        }
    }

    /// <summary>Puts the runs that have changed into the batch.</summary>
    public void Finish()
    {
        foreach (var (end, run) in _runs)
        {
            if (run.Count == 0)
            {
                batch.Delete(StoreKeys.Run(_key, end));
            }
            else
            {
                batch.Put(StoreKeys.Run(_key, end), CollectionsMarshal.AsSpan(run));
            }
        }

        _runs.Clear();
    }

    /// <summary>Where the entry of an arrival is, or belongs. Its length is 0 if there is none.</summary>
    private static (int Start, int Length) Find(List<byte> run, ulong number)
    {
        var (place, start) = ((int)(number & ArrivalRun.PlaceMask), 0);
        var entries = new ArrivalRun(CollectionsMarshal.AsSpan(run));
        while (entries.MoveNext() && entries.Place <= place)
        {
            var end = run.Count - entries.Remaining;
            if (entries.Place == place)
            {
                return (start, end - start);
            }

            start = end;
        }

        return (start, 0);
    }

    private bool TryRemoveFromRun(ulong number)
    {
        if (!Layout.IsCompact)
        {
            return false;
        }

        var run = RunOf(number);
        var (start, length) = Find(run, number);
        run.RemoveRange(start, length);
        return length > 0;
    }

    private List<byte> RunOf(ulong number)
    {
        if (!_runs.TryGetValue(ArrivalRun.EndOf(number), out var run))
        {
            _value.Clear();
            store.TryGet(StoreKeys.Run(_key, number), _value);
            _runs[ArrivalRun.EndOf(number)] = run = [.. _value.Written];
        }

        return run;
    }
}
