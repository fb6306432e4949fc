using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>Walks over a snapshot's arrivals in their order, whether they stand in runs or in single rows.</summary>
/// <param name="snapshot">The store.</param>
/// <param name="after">The arrival before the first.</param>
/// <param name="lookup">One of the same snapshot, which is given the rows of ids that the walk has read.</param>
internal sealed class ArrivalWalk(OrderedSnapshot snapshot, ulong after, RecordLookup? lookup = null) : IDisposable
{
    private readonly OrderedCursor _rows = snapshot.Scan(
        after == ulong.MaxValue ? [StoreKeys.Arrivals + 1] : StoreKeys.Arrival(new(), after + 1),
        [StoreKeys.Arrivals + 1]);

    private OrderedCursor? _ids;
    private OrderedCursor? _erased;
    private int _unreadBytes; // of the current run

    public Arrival Current { get; private set; }

    /// <summary>The newest arrival up to a number; null if there is none.</summary>
    public static Arrival? Newest(OrderedSnapshot snapshot, ulong through)
    {
        var end = StoreKeys.Run(new(), through);
        using var rows = snapshot.Scan([StoreKeys.Arrivals], [.. end, 0], reverse: true);
        while (rows.MoveNext())
        {
            var runStart = StoreKeys.ArrivalOf(rows.Key) & ~(ulong)ArrivalRun.PlaceMask;
            using var walk = new ArrivalWalk(snapshot, Math.Max(runStart, 1) - 1);
            Arrival? newest = null;
            while (walk.MoveNext() && walk.Current.Number <= through)
            {
                newest = walk.Current;
            }

            if (newest is not null)
            {
                return newest;
            }
        }

        return null;
    }

    /// <summary>Reads the single row at which a cursor stands.</summary>
    public static Arrival ReadSingle(OrderedCursor row)
    {
        var reader = new ByteReader(row.Value);
        return new(StoreKeys.ArrivalOf(row.Key), RecordKey.Read(ref reader));
    }

    public bool MoveNext()
    {
        while (!TryNextOfRun())
        {
            if (!_rows.MoveNext())
            {
                return false;
            }

            if (!StoreKeys.IsRun(_rows.Key))
            {
                Current = ReadSingle(_rows);
                return true;
            }

            _unreadBytes = _rows.Value.Length;
        }

        return true;
    }

    public void Dispose()
    {
        _rows.Dispose();
        _ids?.Dispose();
        _erased?.Dispose();
    }

    private bool TryNextOfRun()
    {
        var run = new ArrivalRun(_unreadBytes == 0 ? [] : _rows.Value[^_unreadBytes..]);
        while (run.MoveNext())
        {
            _unreadBytes = run.Remaining;
            var number = StoreKeys.ArrivalOf(_rows.Key) - ArrivalRun.PlaceMask + (ulong)run.Place;
            if (number > after)
            {
                var name = new ByteReader(run.Name);
                Current = new(number, run.Form == ArrivalForm.Act ? RecordKey.Read(ref name) : Find(run, number));
                return true;
            }
        }

        return false;
    }

    /// <summary>The claim or redaction whose id starts as an entry says, and that has its arrival.</summary>
    private RecordKey Find(ArrivalRun entry, ulong number)
    {
        var table = entry.Form == ArrivalForm.Claim ? StoreKeys.Ids : StoreKeys.Erased;
        ref var cursor = ref entry.Form == ArrivalForm.Claim ? ref _ids : ref _erased;
        cursor ??= snapshot.Scan([table], [(byte)(table + 1)]);
        Span<byte> start = stackalloc byte[1 + ArrivalRun.IdStartBytes];
        start[0] = table;
        entry.Name.CopyTo(start[1..]);
        cursor.Seek(start);
        var isRedaction = entry.Form == ArrivalForm.Redaction;
        while (cursor.MoveNext() && cursor.Key.StartsWith(start) && IdEntry.TryRead(cursor.Value, out var found))
        {
            if ((isRedaction ? found.RedactionArrival : found.Arrival) == number)
            {
                var id = AssertionId.Read(cursor.Key[1..]);
                lookup?.Expect(id, cursor.Value);
                return new(id, isRedaction ? RecordKind.Redaction : RecordKind.Assertion);
            }
        }

        throw ArrivalRun.Damaged();
    }
}
