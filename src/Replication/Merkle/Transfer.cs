namespace Trefoil.Replication.Merkle;

/// <summary>Records on their way from the side that has them to the one that does not: one page is fetched, then stored, then the next.</summary>
internal sealed class Transfer(SyncSide from, SyncSide to)
{
    private readonly Queue<ListedRecord> _listed = []; // of one answer of leaves, or one for each leaf
    private IReadOnlyList<ReadOnlyMemory<byte>> _page = [];
    private byte[]? _scanFrom; // null unless a scan is under way

    public bool IsScanning => _scanFrom is not null;

    public void Add(ListedRecord record) => _listed.Enqueue(record);

    /// <summary>Brings all records of the set, in the order in which they are stored.</summary>
    public void BeginScan() => _scanFrom = [];

    /// <summary>What to ask for it now; null if nothing is on its way.</summary>
    public SyncStep? Next(SetName set) =>
        _page.Count > 0 ? new SyncStep(to, new SyncRequest.StoreRecords(set, _page))
        : _scanFrom is not null ? new SyncStep(from, new SyncRequest.ScanRecords(set, _scanFrom))
        : _listed.Count > 0 ? new SyncStep(from, new SyncRequest.FetchRecords(set, [.. _listed.Take(SyncLimits.RecordsPerRequest)]))
        : null;

    /// <summary>False if the answer does not fit the request.</summary>
    public bool Take(SyncRequest.FetchRecords request, SyncAnswer.Fetched fetched)
    {
        if (fetched.Looked < 1 || fetched.Looked > request.Records.Count)
        {
            return false;
        }

        for (var i = 0; i < fetched.Looked; i++)
        {
            _listed.Dequeue();
        }

        _page = fetched.Records;
        return true;
    }

    /// <summary>False if the scan makes no progress.</summary>
    public bool Take(SyncRequest.ScanRecords request, SyncAnswer.Scanned scanned)
    {
        (_page, _scanFrom) = (scanned.Records, scanned.Next.IsEmpty ? null : scanned.Next.ToArray());
        return scanned.Next.IsEmpty || scanned.Next.Span.SequenceCompareTo(request.From.Span) > 0;
    }

    /// <summary>The page is stored; returns how many records it had.</summary>
    public int Delivered()
    {
        var count = _page.Count;
        _page = [];
        return count;
    }
}
