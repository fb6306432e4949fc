using System.Text;
using System.Text.Json;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Http;

/// <summary>The cluster as this node knows it, and what an operator may have it do.</summary>
internal sealed class ClusterRoutes(AssertionApi api, AssertionService service, AssertionCluster cluster)
{
    public Task StatusAsync(Exchange exchange)
    {
        var (view, map) = (api.Cluster(), exchange.Map);
        return exchange.AnswerAsync(200, json =>
        {
            json.WriteString("node", service.Self.ToString());
            json.WriteStartObject("cluster");
            json.WriteString("name", view.Name);
            json.WriteString("id", view.Id);
            json.WriteNumber("version", view.Version);
            json.WriteNumber("members", view.Members.Count);
            json.WriteEndObject();
            json.WriteStartObject("assertions");
            json.WriteNumber("claims", service.Counts.Claims);
            json.WriteNumber("records", service.Counts.Records);
            json.WriteNumber("lastArrival", service.LastArrival);
            json.WriteString("visible", SessionToken.Write(service.Visible));
            json.WriteNumber("stableThrough", service.StableThroughMs);
            json.WriteEndObject();
            json.WriteStartObject("ranges");
            json.WriteNumber("all", map.Ranges.Count);
            json.WriteNumber("kept", map.Ranges.Ranges.Count(range => range.IsOwnedBy(map.Self)));
            json.WriteNumber("served", map.Ranges.Ranges.Count(range => range.IsServedBy(map.Self)));
            json.WriteBoolean("caughtUp", map.AnswersAlone && cluster.Barriers.Lag < BarrierTimes.Overdue);
            json.WriteEndObject();
        });
    }

    public Task MembersAsync(Exchange exchange) => exchange.AnswerAsync(200, json =>
    {
        json.WriteStartArray("members");
        foreach (var member in api.Cluster().Members)
        {
            json.WriteStartObject();
            json.WriteString("id", member.Id.ToString());
            json.WriteString("host", member.Host);
            json.WriteNumber("apiPort", member.ApiPort);
            json.WriteString("zone", member.Zone);
            json.WriteString("state", member.State);
            json.WriteBoolean("self", member.Id == service.Self);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    public static Task ShardsAsync(Exchange exchange) => exchange.AnswerAsync(200, json =>
    {
        var ranges = exchange.Map.Ranges;
        json.WriteStartArray("shards");
        for (var shard = 0; shard < ranges.ShardCount; shard++)
        {
            json.WriteStartObject();
            json.WriteNumber("shard", shard);
            json.WriteNumber("ranges", ranges.Of(shard).Count);
            json.WriteStartArray("owners");
            foreach (var node in ranges.Of(shard).SelectMany(range => range.Owners).Select(owner => owner.Node).Distinct().Order())
            {
                json.WriteStringValue(node.ToString());
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    public Task RangesAsync(Exchange exchange) => exchange.AnswerAsync(200, json =>
    {
        json.WriteNumber("version", exchange.Map.RangesVersion);
        json.WriteStartArray("ranges");
        foreach (var range in exchange.Map.Ranges.Ranges)
        {
            json.WriteStartObject();
            WriteRange(json, range);
            if (range.IsOwnedBy(service.Self) && service.Ranges.SizeOf(range.Id) is { } size)
            {
                json.WriteNumber("records", size.Records);
                json.WriteNumber("bytes", size.Bytes);
                json.WriteString("root", Convert.ToHexStringLower(size.Root.ToArray()));
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    /// <summary>Compares every range of this node with its other owners now, and answers when that is done.</summary>
    public async Task SyncAsync(Exchange exchange)
    {
        if (await cluster.CatchUpAsync(exchange.TimeLeft, exchange.Aborted))
        {
            await exchange.AnswerAsync(200, json => json.WriteNumber("ranges", exchange.Map.Ranges.Ranges.Count(range => range.IsOwnedBy(service.Self))));
            return;
        }

        await exchange.RefuseAsync(ProblemCodes.OwnersUnreachable, "anti-entropy repair with some owners timed out; it continues in the background");
    }

    public async Task SplitAsync(Exchange exchange)
    {
        var invalid = RangeOf(exchange, "range", out var range);
        ReadOnlyMemory<byte> key = exchange.Parameter("key")?.Memory ?? (invalid is null ? service.Ranges.SizeOf(range!.Id)?.Middle ?? default : default);
        if (invalid is null && key.IsEmpty)
        {
            invalid = new Invalid(RefusalCodes.BadParameter, "?range", $"this node has too few subjects in {range} to choose a split point; pass a key");
        }

        await ProposeAsync(exchange, invalid, request => new TopologyCommand.SplitRange(request, range!.Id, range.Generation, key));
    }

    public async Task MergeAsync(Exchange exchange)
    {
        var invalid = RangeOf(exchange, "left", out var left) ?? RangeOf(exchange, "right", out _);
        RangeOf(exchange, "right", out var right);
        await ProposeAsync(exchange, invalid, request => new TopologyCommand.MergeRanges(request, left!.Id, left.Generation, right!.Id, right.Generation));
    }

    /// <summary>The members that describe a range.</summary>
    public static void WriteRange(Utf8JsonWriter json, RangeDescriptor range)
    {
        json.WriteNumber("range", range.Id);
        json.WriteNumber("shard", range.Shard);
        json.WriteNumber("generation", range.Generation);
        json.WriteString("start", Encoding.UTF8.GetString(range.Start.Span));
        json.WriteString("end", Encoding.UTF8.GetString(range.End.Span));
        json.WriteStartArray("owners");
        foreach (var owner in range.Owners)
        {
            json.WriteStartObject();
            json.WriteString("node", owner.Node.ToString());
            json.WriteBoolean("serving", owner.IsServing);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static Invalid? RangeOf(Exchange exchange, string name, out RangeDescriptor? range)
    {
        range = null;
        if (exchange.Parameter(name) is null)
        {
            return new Invalid(RefusalCodes.MissingParameter, "?" + name, $"{name} is the number of a range; /v1/cluster/ranges lists them");
        }

        var invalid = Parameters.Number(exchange, name, 1, long.MaxValue, 0, out var id);
        range = exchange.Map.Ranges.Find((ulong)id);
        return invalid ?? (range is null ? new Invalid(RefusalCodes.BadParameter, "?" + name, $"there is no range {id}; /v1/cluster/ranges lists them") : null);
    }

    private async Task ProposeAsync(Exchange exchange, Invalid? invalid, Func<RequestId, TopologyCommand> command)
    {
        if (invalid is not null)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        switch (await cluster.ProposeAsync(command, exchange.TimeLeft, exchange.Aborted))
        {
            case CommandResult.Done:
                await exchange.AnswerAsync(200, json => json.WriteNumber("version", cluster.Map.RangesVersion));
                break;
            case CommandResult.Refused refused:
                await exchange.RefuseAsync(ProblemCodes.NotAgreed, refused.Error);
                break;
            default:
                await exchange.RefuseAsync(ProblemCodes.NotAgreed, "timed out committing the change; it may still take effect, see /v1/cluster/ranges");
                break;
        }
    }
}
