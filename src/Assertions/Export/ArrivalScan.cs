using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Export;

/// <summary>Reads one page of a node's arrivals for the archive.</summary>
/// <remarks>
/// A position is an arrival's number and the key of its record. The key tells whether this is still the same store:
/// one that replaced a damaged store counts from 1 again, and is read from its beginning.
/// </remarks>
/// <param name="snapshot">The store.</param>
/// <param name="nowMs">The wall clock, read after the snapshot was taken.</param>
internal sealed class ArrivalScan(OrderedSnapshot snapshot, long nowMs)
{
    private readonly RecordLookup _lookup = new(snapshot);

    /// <summary>Where the last page of this store ended. That stays valid even if its record is dropped.</summary>
    public byte[] LastPosition { get; set; } = [];

    /// <summary>The position of the newest arrival, or of the newest up to a number.</summary>
    public static byte[] Head(OrderedSnapshot snapshot, ulong through = ulong.MaxValue - 1) =>
        ArrivalWalk.Newest(snapshot, through) is { } newest ? PositionOf(newest) : [];

    public ReadOnlyMemory<byte> Read(ScanRequest request)
    {
        var page = new ScanPage.Writer(request.Bytes);
        var after = NumberOf(request.After.Span);
        Arrival? last = null;
        using var arrivals = new ArrivalWalk(snapshot, after, _lookup);
        bool hasMore;
        while ((hasMore = arrivals.MoveNext()) && !page.IsFull)
        {
            Add(page, arrivals.Current.Key);
            last = arrivals.Current;
        }

        LastPosition = last is { } read ? PositionOf(read) : after == 0 ? [] : request.After.ToArray();
        return page.End(LastPosition, hasMore);
    }

    private static byte[] PositionOf(Arrival arrival)
    {
        var position = new ByteWriter();
        StoreKeys.Arrival(position, arrival.Number);
        arrival.Key.Write(position);
        return position.ToArray();
    }

    private bool IsTaken(ulong number)
    {
        using var arrivals = new ArrivalWalk(snapshot, number - 1);
        return arrivals.MoveNext() && arrivals.Current.Number == number;
    }

    /// <summary>0 unless the position is one of this store.</summary>
    private ulong NumberOf(ReadOnlySpan<byte> position)
    {
        var reader = new ByteReader(position);
        var place = reader.Raw(1 + sizeof(ulong));
        var key = RecordKey.Read(ref reader);
        if (!reader.Ended)
        {
            return 0;
        }

        // A record that has changed since has left its place for a later one.
        var number = StoreKeys.ArrivalOf(place);
        var last = key.Kind == RecordKind.Assertion ? _lookup.Claim(key.Id).Arrival : _lookup.Act(key).Arrival;
        var hasLeft = last > number && !IsTaken(number);
        return last == number || hasLeft || position.SequenceEqual(LastPosition) ? number : 0;
    }

    private void Add(ScanPage.Writer page, RecordKey key)
    {
        var claim = _lookup.Claim(key.Id).Claim;
        var record = (key.Kind == RecordKind.Assertion ? claim : _lookup.Act(key).Act) ?? throw RecordLookup.Damaged(key);
        if (record is not (Record.Redaction or Record.Claim { Body.IsEmpty: true }))
        {
            // A signature has no time, and goes with its claim.
            var at = TimeRules.TimeOf(record) ?? claim?.Ingested ?? default;
            page.Add([], new ClaimEntry(record, ClaimEntry.SubjectOf(claim), AcceptedMs(at)));
        }
        else if (_lookup.Act(new RecordKey(key.Id, RecordKind.Redaction)).Act is Record.Redaction redaction)
        {
            // A claim without its body reads as redacted, so it must not be restored without its redaction.
            page.Add([], new ClaimEntry(redaction, default, AcceptedMs(redaction.At)));
            if (claim is not null)
            {
                page.Add([], new ClaimEntry(claim, default, AcceptedMs(redaction.At)));
            }
        }
    }

    /// <summary>A record's time is ahead of the wall clock after a restart, or if its signer's clock was.</summary>
    private long AcceptedMs(HybridTime at) => Math.Min(at.PhysicalMs, nowMs);
}
