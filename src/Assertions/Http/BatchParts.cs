using System.Buffers;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Sends the lines of a batch that other nodes keep to them: one batch for each, all at once.</summary>
internal sealed class BatchParts(AssertionCluster cluster)
{
    /// <summary>Fills in what others answered; what has no answer and no refusal then is for this node. False if the batch was passed on to here in vain.</summary>
    public async Task<bool> PassOnAsync(Exchange exchange, List<BatchLine> lines)
    {
        if (exchange.IsPassedOn)
        {
            return !lines.Exists(line => line.IsForHere && exchange.Map.RangeOf(SubjectOf(line)) is { } range && !range.IsOwnedBy(exchange.Map.Self));
        }

        var failed = new List<NodeId>();
        while (true)
        {
            var map = exchange.Map;
            var parts = lines.Where(line => line.IsForHere).GroupBy(line => TargetOf(exchange, map, line, failed)).Where(part => part.Key != map.Self).ToList();
            if (parts.Count == 0)
            {
                return true;
            }

            foreach (var line in parts.Where(part => part.Key.IsNone).SelectMany(part => part))
            {
                line.Refusal = OwnerCalls.Unreachable($"the owners of {line.Posted!.Assertion.Subject}");
            }

            var sent = parts.Where(part => !part.Key.IsNone).Select(part => SendAsync(exchange, map, map.Find(part.Key)!, [.. part])).ToList();
            var refused = (await Task.WhenAll(sent)).Where(result => !result.Node.IsNone).ToList();
            if (refused.Exists(result => result.Answer is { IsStaleRoute: true }))
            {
                exchange.Map = await cluster.MapAfterAsync(map, [.. refused.Select(result => result.Answer)], exchange.Aborted);
            }

            // Whoever lacks one of the ranges may be the only one that keeps another: it is asked again once the map is newer.
            var isNewer = exchange.Map.RangesVersion > map.RangesVersion;
            failed.AddRange(refused.Where(result => !isNewer || result.Answer is not { IsStaleRoute: true }).Select(result => result.Node));
        }
    }

    private static ReadOnlySpan<byte> SubjectOf(BatchLine line) => line.Posted!.Assertion.Subject.Span;

    /// <summary>This node for what it keeps, else the best owner that has not failed; none if there is nobody.</summary>
    private static NodeId TargetOf(Exchange exchange, ClusterMap map, BatchLine line, List<NodeId> failed)
    {
        var range = map.RangeOf(SubjectOf(line));
        if (range is not null && OwnerCalls.HomeOf(exchange, range) is { } home && !failed.Contains(home.Id))
        {
            return home.Id;
        }

        if (range is null || map.Answers(range))
        {
            return map.Self;
        }

        return map.OwnersOf(range).FirstOrDefault(peer => !failed.Contains(peer.Id))?.Id ?? (range.IsOwnedBy(map.Self) ? map.Self : NodeId.None);
    }

    /// <summary>One part. Returns the node if it did not take it, and what it answered.</summary>
    private async Task<(NodeId Node, PeerAnswer? Answer)> SendAsync(Exchange exchange, ClusterMap map, ClusterPeer peer, IReadOnlyList<BatchLine> lines)
    {
        var body = new ArrayBufferWriter<byte>(lines.Sum(line => line.Text.Length + 1));
        foreach (var line in lines)
        {
            body.Write(line.Text.Span);
            body.Write("\n"u8);
        }

        var request = OwnerCalls.RequestOf(exchange, new Passage(map.RangesVersion, []), body.WrittenMemory);
        var answer = await cluster.AskAsync(peer, request, OwnerCalls.TurnOf(exchange), exchange.Aborted);
        var results = answer is { Status: StatusCodes.Status200OK } ? Split(answer.Body) : [];
        for (var i = 0; i < lines.Count && results.Count == lines.Count; i++)
        {
            lines[i].Answer = results[i];
        }

        if (peer == exchange.Home && answer is null)
        {
            exchange.KeepToken();
        }
        else if (peer == exchange.Home && results.Count == lines.Count)
        {
            exchange.KeptToken = answer!.Header("X-Trefoil-Hlc");
        }

        return results.Count == lines.Count ? default : (peer.Id, answer);
    }

    private static List<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> text)
    {
        var lines = new List<ReadOnlyMemory<byte>>();
        for (var rest = text; !rest.IsEmpty;)
        {
            var end = rest.Span.IndexOf((byte)'\n');
            lines.Add(end < 0 ? rest : rest[..end]);
            rest = end < 0 ? default : rest[(end + 1)..];
        }

        return lines;
    }
}
