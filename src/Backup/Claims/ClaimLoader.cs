using System.Collections.Concurrent;
using Trefoil.Assertions.Export;
using Trefoil.Assertions.Records;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Backup.Claims;

/// <summary>Sends entries in batches to owners of their ranges. Records merge, so a batch can be sent again.</summary>
/// <param name="link">The target.</param>
/// <param name="restored">Told how many claims a batch stored.</param>
/// <param name="cancellation">Ends the calls.</param>
internal sealed class ClaimLoader(IClusterLink link, Action<long> restored, CancellationToken cancellation)
{
    private const int InFlight = 3;
    private const int BatchCost = 4096;

    /// <summary>Every owner verifies a signature, and must finish a batch before its sender's timeout.</summary>
    private const int SignatureCost = 16;

    private readonly Queue<Task<long>> _sending = [];
    private readonly ConcurrentDictionary<NodeId, long> _lastFailure = [];
    private List<ClaimEntry> _batch = [];
    private int _cost;
    private long _failures;

    public async ValueTask AddAsync(ClaimEntry entry)
    {
        _batch.Add(entry);
        _cost += entry.Record switch
        {
            Record.Claim claim => 1 + (claim.Body.Length >> 9),
            Record.Learned model => 1 + (model.Body.Length >> 9),
            Record.Signature => SignatureCost,
            _ => 1 + (entry.Subject.Length >> 9),
        };
        if (_cost >= BatchCost)
        {
            await DrainAsync(leave: InFlight - 1);
            Send();
        }
    }

    /// <summary>Completes when everything is durable.</summary>
    public Task FlushAsync()
    {
        Send();
        return DrainAsync(leave: 0);
    }

    private void Send()
    {
        if (_batch is { Count: > 0 } batch)
        {
            (_batch, _cost) = ([], 0);
            _sending.Enqueue(link.RetryAsync(topology => MergeAsync(topology, batch), cancellation));
        }
    }

    private async Task DrainAsync(int leave)
    {
        while (_sending.Count > leave)
        {
            restored(await _sending.Dequeue());
        }
    }

    private async Task<long> MergeAsync(Topology topology, List<ClaimEntry> batch)
    {
        if (topology.Ranges.ShardCount == 0)
        {
            await MergeEverywhereAsync(topology, ClaimMessages.WriteEntries(batch));
        }
        else
        {
            // Any node takes entries without a subject.
            var any = topology.Ranges.Of(0)[0];
            var ranges = batch.GroupBy(entry => entry.Subject.IsEmpty ? any : topology.Ranges.Find(entry.Subject.Span)!);
            await Task.WhenAll(ranges.GroupBy(range => OwnerOf(range.Key)).ToList().Select(owner => CallAsync(
                topology.Find(owner.Key)!, ClaimMessages.WriteEntries(owner.SelectMany(range => range)))));
        }

        return batch.Sum(entry => entry.Items);
    }

    /// <summary>Without ranges, as in a static cluster, each node that runs the model answers from its own store.</summary>
    private async Task MergeEverywhereAsync(Topology topology, ReadOnlyMemory<byte> request)
    {
        var off = 0;
        await Task.WhenAll(topology.Machines.Select(async node =>
        {
            try
            {
                await CallAsync(node, request);
            }
            catch (BackupFailure failure) when (failure.Status == 404 && Interlocked.Increment(ref off) < topology.Machines.Count)
            {
                // The model is off on this node, and may be on elsewhere.
            }
        }));
    }

    /// <summary>The serving owner that failed longest ago, or never.</summary>
    private NodeId OwnerOf(RangeDescriptor range) => range.Serving == 0
        ? throw new BackupFailure($"Range {range.Id} of the assertions has no owner. Add a node.") { IsTransient = true }
        : range.Owners.Where(owner => owner.IsServing).MinBy(owner => _lastFailure.GetValueOrDefault(owner.Node)).Node;

    private async Task CallAsync(NodeRecord node, ReadOnlyMemory<byte> request)
    {
        try
        {
            await link.CallAsync(node, "/v1/restore/" + ClaimMessages.Merge, request, cancellation);
        }
        catch (BackupFailure)
        {
            _lastFailure[node.Id] = Interlocked.Increment(ref _failures);
            throw;
        }
    }
}
