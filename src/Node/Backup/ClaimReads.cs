using Trefoil.Assertions.Export;
using Trefoil.Assertions.Service;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Backup;

/// <summary>Serves the calls that read this node's assertions for a backup. Stateless between calls.</summary>
/// <remarks><paramref name="hints"/> reports which nodes this node keeps hints for, and since when.</remarks>
internal sealed class ClaimReads(
    AssertionService service, IOrderedStore store, Func<IReadOnlyList<(NodeId, long)>> hints)
{
    private volatile byte[] _lastPosition = [];

    /// <summary>Null unless the store is a copy of a peer's.</summary>
    public StoreOrigin? Origin { get; init; }

    public void AddTo(BackupCalls calls)
    {
        calls.Reads[ClaimMessages.Status] = (request, _) => Task.FromResult(Status(request));
        calls.Reads[ClaimMessages.Origin] = (request, _) => Task.FromResult(ReadOrigin(request));
        calls.Reads[ClaimMessages.Read] = (request, _) => Task.FromResult(Read(request));
    }

    private ReadOnlyMemory<byte> ReadOrigin(ReadOnlyMemory<byte> message)
    {
        CheckStatusRequest(message);
        using var snapshot = store.Snapshot();
        var head = ArrivalScan.Head(snapshot, Origin?.Lsn ?? 0);
        return new ClaimOrigin(Origin?.Clock.Node ?? NodeId.None, head).Encode();
    }

    private ReadOnlyMemory<byte> Status(ReadOnlyMemory<byte> message)
    {
        CheckStatusRequest(message);
        var (nowMs, kept) = (service.NowMs, hints());
        using var snapshot = store.Snapshot();
        return new ClaimStatus(nowMs, service.Counts, ArrivalScan.Head(snapshot), kept).Encode();
    }

    private ReadOnlyMemory<byte> Read(ReadOnlyMemory<byte> message)
    {
        var request = ScanRequest.TryRead(message) ?? throw BackupRefusal.Malformed("the body is not a read request");
        CheckIsMeant(request.Node);
        using var snapshot = store.Snapshot();
        if (request.Kind == ScanKind.Arrivals)
        {
            var arrivals = new ArrivalScan(snapshot, service.NowMs) { LastPosition = _lastPosition };
            var page = arrivals.Read(request);
            _lastPosition = arrivals.LastPosition;
            return page;
        }

        service.LastScan = service.Time.GetTimestamp();
        using var scan = new StoreScan(snapshot, request);
        return scan.Read();
    }

    private void CheckStatusRequest(ReadOnlyMemory<byte> message)
    {
        var reader = ClaimMessages.Open(message);
        var node = reader.Node();
        CheckIsMeant(reader.Ended ? node : throw BackupRefusal.Malformed("the body is not a status request"));
    }

    private void CheckIsMeant(NodeId node)
    {
        if (node != service.Self)
        {
            throw BackupRefusal.NotOwner($"this is node {service.Self}, not {node}");
        }
    }
}
