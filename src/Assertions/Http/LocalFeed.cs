using System.Buffers;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Reads pages of this node's arrivals that a client wants and may see.</summary>
/// <remarks>A record that changed again is told again, with its newest state.</remarks>
internal sealed class LocalFeed(
    AssertionService service, AssertionCluster cluster, Exchange exchange, FeedRequest request, PrefixArrivals listed)
{
    private const int PageArrivals = 256;
    private const int PageBytes = 256 << 10;

    /// <summary>Returns once there is an event or the time is over. Null if this node's share has changed.</summary>
    /// <param name="from">A position of this node.</param>
    /// <param name="among">The nodes that make up the feed; null for all that arrives here.</param>
    /// <param name="wait">How long to look for an event.</param>
    /// <param name="ended">Throws.</param>
    public async Task<FeedPage?> ReadAsync(
        FeedPosition from, IReadOnlyList<NodeId>? among, TimeSpan wait, CancellationToken ended)
    {
        var began = service.Time.GetTimestamp();
        var start = among is null ? from : from.Resolved(service.LastArrival, service.FeedStore);
        for (var at = start; ;)
        {
            ended.ThrowIfCancellationRequested();

            // In this order: the stable time must be that of the share, and what arrives during the read ends the wait.
            var (arrived, stable) = (service.Arrived, among is null ? 0 : service.StableThroughMs);
            var share = among is null ? null : new FeedShare(cluster.Map, among, from.Node);
            if (share is not null && share.Fingerprint != from.Share)
            {
                return null;
            }

            var page = Read(at, share, stable) with { Start = start };
            var left = wait - service.Time.GetElapsedTime(began);
            if (page.Entries.Count > 0 || left <= TimeSpan.Zero)
            {
                return page;
            }

            at = page.End;
            if (!page.IsDrained)
            {
                // A prefix that matches little is looked for through the whole store: others have their turn in between.
                await Task.Yield();
            }
            else if (!await ArrivedAsync(arrived, left, ended))
            {
                return page;
            }
        }
    }

    private static ReadOnlyMemory<byte> DataOf(
        Arrival arrival, Record record, AssertionReader reader, ArrayBufferWriter<byte> data)
    {
        data.ResetWrittenCount();
        using (var json = Exchange.Json(data))
        {
            json.WriteStartObject();
            json.WriteNumber("arrival", arrival.Number);
            RecordJson.WriteMembers(json, record, reader);
            json.WriteEndObject();
        }

        return data.WrittenSpan.ToArray();
    }

    /// <summary>An act that is here before its claim may belong to any share, so whoever has it sends it.</summary>
    private static bool IsIn(FeedShare? share, AssertionReader reader, Record record) =>
        share is null or { Fingerprint: FeedShare.Everything } ? true
        : record is Record.Learned or Record.Redaction ? share.IsFirst
        : reader.Claim(record.Id) is { } claim ? share.Covers(claim.Subject.Span)
        : share.IsFirst || !reader.Contains(record.Id);

    private async Task<bool> ArrivedAsync(Task arrived, TimeSpan left, CancellationToken ended)
    {
        try
        {
            await arrived.WaitAsync(left, service.Time, ended);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private FeedPage Read(FeedPosition start, FeedShare? share, long stableThroughMs)
    {
        using var reader = service.Read();
        var arrivals = request is { IsStrict: true, Prefix.IsEmpty: false }
            ? listed.After(reader, request.Prefix, start.After, PageArrivals)
            : reader.Arrivals(start.After).Take(PageArrivals);
        var (at, bytes, read, entries) = (start, 0, 0, new List<FeedEntry>());
        var buffer = new ArrayBufferWriter<byte>();
        var lastEarly = start.LastEarlyArrival(service.ArrivalTimes);
        foreach (var arrival in arrivals)
        {
            if (bytes >= PageBytes)
            {
                return new(start, entries, at, IsDrained: false);
            }

            at = at with { After = arrival.Number };
            read++;
            if (!IsOutsidePrefix(reader, arrival.Key) && reader.Find(arrival.Key) is { } record
                && !at.WasSent(record, lastEarly) && IsIn(share, reader, record) && IsWanted(reader, record))
            {
                entries.Add(new(at, RecordJson.NameOf(record), DataOf(arrival, record, reader, buffer)));
                bytes += entries[^1].Data.Length;
            }
        }

        var isDrained = read < PageArrivals;
        return new(start, entries, isDrained ? at.Drained(stableThroughMs) : at, isDrained);
    }

    /// <summary>Passes over the records of other subjects with one lookup each, and reads no body.</summary>
    private bool IsOutsidePrefix(AssertionReader reader, RecordKey key) =>
        !request.Prefix.IsEmpty && key.Kind != RecordKind.Model
        && reader.SubjectOf(key.Id) is { IsEmpty: false } subject && !ConceptPath.IsUnder(subject, request.Prefix.Span);

    /// <summary>A record whose claim is absent has no subject, so only a user who may read everything sees it.</summary>
    private bool IsWanted(AssertionReader reader, Record record)
    {
        var wantsSubjectless = !request.IsStrict && ClaimRights.May(exchange, []);
        if (request.Prefix.IsEmpty && wantsSubjectless)
        {
            return true;
        }

        return record is Record.Learned model ? !request.IsStrict && IsWanted(model.Prefix)
            : reader.Claim(record.Id) is { } claim ? IsWanted(claim.Subject.Text)
            : wantsSubjectless;
    }

    private bool IsWanted(Utf8Text path) =>
        ConceptPath.IsUnder(path.Span, request.Prefix.Span) && ClaimRights.May(exchange, path.Span);
}
