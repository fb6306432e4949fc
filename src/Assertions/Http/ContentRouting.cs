using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Http;

/// <summary>Takes what is written to where it is kept: to other owners whole, or into this node's ranges with copies on the others.</summary>
internal sealed class ContentRouting(AssertionCluster cluster)
{
    private readonly OwnerCalls _owners = new(cluster);

    /// <summary>Reads how many copies are wanted; the refusal if there are not as many nodes.</summary>
    public static Invalid? AckOf(Exchange exchange, out AckLevel level)
    {
        var text = exchange.Parameter("ack")?.ToString();
        if (!AckLevels.TryParse(text, out level))
        {
            return new Invalid(RefusalCodes.BadParameter, "?ack", $"ack must be local, one, quorum or all, not '{text}'");
        }

        return level == AckLevel.One && !exchange.Map.Peers.Any(peer => peer.KeepsAssertions)
            ? new Invalid(ProblemCodes.TooFewCopies, "?ack", "ack=one needs a copy on another node, but only this node stores assertions: use local, quorum or all")
            : null;
    }

    /// <summary>Has an owner of the subject take the request, unless this node is to; true if it was answered.</summary>
    public async Task<bool> PassOnAsync(Exchange exchange, ConceptPath subject, ReadOnlyMemory<byte> body)
    {
        if (exchange.IsPassedOn)
        {
            if (exchange.Map.RangeOf(subject.Span) is not { } range || range.IsOwnedBy(exchange.Map.Self))
            {
                return false;
            }

            await exchange.RefuseStaleAsync();
            return true;
        }

        var (answer, problem) = await _owners.AskAsync(exchange, subject, body);
        if (answer is not null)
        {
            await exchange.PassOnAsync(answer);
        }
        else if (problem is not null)
        {
            await exchange.RefuseAsync(problem);
        }

        return answer is not null || problem is not null;
    }

    /// <summary>Stores here and on the other owners; the refusal if nothing was stored. Whether there are enough copies each write tells.</summary>
    public async Task<(Invalid? Refusal, WriteOutcome? Outcome)> StoreAsync(Exchange exchange, AckLevel level, IReadOnlyList<RangeWrite> writes)
    {
        if (cluster.ClockProblem is { } problem)
        {
            return (new Invalid(ProblemCodes.ClockOff, "", problem), null);
        }

        if (RoomProblem(exchange, level, writes.Where(write => !write.IsRemoval).Select(write => write.Range)) is { } full)
        {
            return (full, null);
        }

        if (!writes.All(write => ReplicatedWriter.CanReach(exchange.Map, level, write)))
        {
            var lack = $"ack={AckLevels.NameOf(level)} needs more nodes than are reachable: nothing was stored";
            var isPair = exchange.Map.Peers.Count == 1;
            return (new Invalid(ProblemCodes.TooFewCopies, "?ack", isPair ? $"{lack}. {Refusals.MissingNode}" : lack), null);
        }

        // A node that forwarded the write must hear that it is stored before it gives up on this one.
        var within = exchange.IsPassedOn ? exchange.TimeLeft * 0.8 : exchange.TimeLeft;
        var outcome = await cluster.Writer.WriteAsync(exchange.Map, level, writes, within, exchange.Aborted);
        return outcome.Result is PostResult.Stored ? (null, outcome) : (cluster.RefusalOf(outcome.Result), null);
    }

    /// <summary>Null if enough owners of each range have room on their disks.</summary>
    public Invalid? RoomProblem(Exchange exchange, AckLevel level, IEnumerable<RangeDescriptor?> ranges) =>
        cluster.Host.LacksRoom(exchange.Map.Self)
        || exchange.Map.Peers.Any(peer => cluster.Host.LacksRoom(peer.Id))
            ? ranges.Distinct().Select(range => cluster.RoomProblem(exchange.Map, level, range)).OfType<Invalid>().FirstOrDefault()
            : null;

    /// <summary>The problem of a write that is stored, and not as often as was asked for.</summary>
    public static Invalid Missing(AckLevel level, RangeWrite write) => new(
        ProblemCodes.CopiesMissing, "?ack",
        $"ack={AckLevels.NameOf(level)} needs more than the {write.Copies.Count} copies that were made in time ({string.Join(", ", write.Copies)}); replication continues, and retrying is safe");
}
