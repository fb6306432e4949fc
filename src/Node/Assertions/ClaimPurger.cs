using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Assertions;

/// <summary>Removes redacted and dropped claims from a node's hints, indexes, WAL, tables and checkpoint.</summary>
/// <remarks>The store records how many redactions are purged, so a purge that a crash interrupts runs again.</remarks>
internal sealed class ClaimPurger : IClaimPurger, IDisposable
{
    private readonly NodeContext _node;
    private readonly AssertionService _service;
    private readonly RocksStore _store;
    private readonly ClaimHints _hints;
    private readonly StoreCheckpoint _checkpoint;
    private readonly Reclaimer _reclaimer;
    private volatile Removed _purged;

    public ClaimPurger(
        NodeContext node, AssertionService service, RocksStore store, ClaimHints hints, StoreCheckpoint checkpoint)
    {
        (_node, _service, _store, _hints, _checkpoint) = (node, service, store, hints, checkpoint);
        _purged = service.Store.PurgedAtStart;
        _reclaimer = node.Reclaim(ModelStore.Claims, store, TryRun);
        service.Pump.Redacted = Request;
        if (_purged != service.Store.Removed)
        {
            Request();
        }
    }

    public long Purged => _purged.Redactions;

    /// <summary>The redaction to keep instead of a hint that has redacted content; null for any other hint.</summary>
    public static byte[]? RedactionFor(AssertionService service, ReadOnlyMemory<byte> hint)
    {
        if (service.Counts.Redactions == 0 || RecordCodec.TryRead(hint) is not Record.Claim { Body.IsEmpty: false } claim)
        {
            return null;
        }

        using var reader = service.Read();
        return reader.Find(new(claim.Id, RecordKind.Redaction)) is { } redaction ? RecordCodec.Encode(redaction) : null;
    }

    public void Request() => _reclaimer.RequestPurge();

    /// <summary>Frees the space of all deleted rows.</summary>
    public void Compact() => _reclaimer.Request();

    public void Hurry() => _reclaimer.Hurry();

    public List<AssertionId> Hinted(KeySelection selection) => [.. _hints.All.SelectMany(keeper => keeper.Search(hints =>
        from hint in hints
        let claim = RecordCodec.TryRead(hint) as Record.Claim
        where claim is not null && IsIn(selection, claim) && RedactionFor(_service, hint) is null
        select claim!.Id))];

    public void Dispose() => _reclaimer.Dispose();

    private static bool IsIn(KeySelection selection, Record.Claim claim) =>
        ClaimFields.AreIn(claim.Body.Span) && selection.Includes(ClaimFields.Read(claim.Body.Span).Subject);

    private bool TryRun(CancellationToken stop)
    {
        var removed = _service.Store.Removed;
        try
        {
            return removed == _purged || TryPurge(removed, stop);
        }
        catch (Exception error) when (error is OperationCanceledException or OrderedStoreFailure)
        {
            return false; // The store has reported its own failure.
        }
        catch (IOException error)
        {
            _node.DiskFailed(error);
            return false;
        }
        finally
        {
            if (removed != _purged)
            {
                _service.Store.Unpurged.AddAll();
            }
        }
    }

    private bool TryPurge(Removed removed, CancellationToken stop)
    {
        var ranges = _service.Store.Unpurged.Take();
        _hints.All.ForEach(keeper => keeper.Purge());
        _service.Ranges.ForgetRedactedSubjects();
        if (_store.Contains([ContestedKeys.Progress]))
        {
            _service.Indexer.CatchUpAsync(TimeSpan.MaxValue, stop).GetAwaiter().GetResult();
        }

        _store.Flush(); // Leaves little for the next flush, which holds writers up.
        var isLogEmpty = _service.Pump.EmptyLogAsync().GetAwaiter().GetResult() is PostResult.Stored;
        var isLessThanAll = ranges?.Count < _store.LiveBytes / ModelStore.Claims.SmallTableBytes;
        if (!isLogEmpty || !_store.TryPurge(MarkOf(removed), isLessThanAll ? ranges : null, stop))
        {
            return false;
        }

        _checkpoint.Discard(); // It has links to the old tables.
        _purged = removed;
        return true;
    }

    private static OrderedBatch MarkOf(Removed removed)
    {
        var batch = new OrderedBatch();
        removed.MarkPurged(batch);
        return batch;
    }
}
