using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Turns the events of a feed into claims with their histories, in the order of their ingestion.</summary>
/// <remarks>A feed has the order of arrival at one owner, which repairs and moves change. The events are first sorted
/// by id, to join each claim with the acts on it, and the claims are then sorted by time.</remarks>
internal sealed class ExportOrder(string directory, ExportContent content) : IDisposable
{
    /// <summary>A claim with more votes is repeated, so that no line is too long to import.</summary>
    private const int VotesPerLine = 2000;

    private readonly SortedLines _byId = new(directory);
    private readonly SortedLines _byTime = new(directory);

    /// <summary>Complete once <see cref="Claims"/> has returned.</summary>
    public ExportSummary Summary { get; } = new();

    public void Add(FeedEvent record)
    {
        var data = record.Data;
        var detail = record.Kind switch
        {
            "claim" when data.Member("assertion") is { ValueKind: JsonValueKind.Object } made =>
                $"{EventOf(record)} {made.GetRawText()}",
            "lifecycle" or "vote" or "retraction" or "signature" or "redaction" => EventOf(record),
            _ => null,
        };
        Summary.HasModels |= record.Kind == "model" && data.Said("forgotten") != "true";
        if (detail is not null)
        {
            _byId.Add($"{data.Said("id")} {record.Kind} {SortableTime(data.Said("hlc"))} {detail}");
        }
    }

    /// <summary>Each claim as JSON, the earliest first.</summary>
    public IEnumerable<string> Claims()
    {
        var joined = new Joined("");
        foreach (var fields in _byId.Read().Select(line => line.Split(' ', 5)))
        {
            if (fields[0] != joined.Id)
            {
                Keep(joined);
                joined = new(fields[0]);
            }

            joined.Add(fields);
        }

        Keep(joined);
        _byId.Dispose();
        return _byTime.Read().Select(line => line.Split(' ', 2)[1]);
    }

    public void Dispose()
    {
        _byId.Dispose();
        _byTime.Dispose();
    }

    private static string SortableTime(string hlc) =>
        SessionToken.TryRead(hlc, out var time) ? $"{time.Packed:x16}{time.Node}" : "";

    /// <summary>An entry of a history. It has no spaces.</summary>
    private static string EventOf(FeedEvent record)
    {
        var members = record.Data.EnumerateObject()
            .Where(member => member.Name is "hlc" or "agent" or "value" or "state" or "signature")
            .Select(member => $",\"{member.Name}\":{member.Value.GetRawText()}");
        return $"{{\"event\":\"{record.Kind}\"{string.Concat(members)}}}";
    }

    private void Keep(Joined joined)
    {
        if (joined.Json is not { } json || joined.IsRedacted)
        {
            return;
        }

        var isLeftOut = content switch
        {
            ExportContent.Claims => joined.IsRetracted || joined.IsRejected,
            ExportContent.ClaimsAndRetracted => joined.IsRejected,
            _ => false,
        };
        if (isLeftOut)
        {
            Summary.LeftOut++;
            return;
        }

        Summary.Count(JsonElement.Parse(json), joined.Votes.Count, joined.IsReviewed, joined.IsRetracted);
        foreach (var line in content == ExportContent.Everything ? joined.WithHistory() : [json])
        {
            _byTime.Add($"{joined.Time}{joined.Id} {line}");
        }
    }

    /// <summary>The events of one id. A record that changes during the export comes twice.</summary>
    private sealed class Joined(string id)
    {
        private readonly List<string> _events = [];

        public string Id => id;

        public string? Time { get; private set; }

        public string? Json { get; private set; }

        public List<string> Votes { get; } = [];

        public bool IsReviewed { get; private set; }

        public bool IsRejected { get; private set; }

        public bool IsRetracted { get; private set; }

        public bool IsRedacted { get; private set; }

        /// <summary>Takes the claim first, and the events of each kind in the order of their times.</summary>
        public void Add(string[] fields)
        {
            switch (fields)
            {
                case [_, "claim", var time, var entry, var json] when Json is null:
                    (Time, Json) = (time, json);
                    _events.Add(entry);
                    break;
                case [_, "lifecycle", _, var entry]:
                    (IsReviewed, IsRejected) = (true, JsonElement.Parse(entry).Said("state") == "Rejected");
                    _events.Add(entry);
                    break;
                case [_, "vote", _, var entry]:
                    Votes.Add(entry);
                    break;
                case [_, "retraction", _, var entry]:
                    IsRetracted = true;
                    _events.Add(entry);
                    break;
                case [_, "signature", _, var entry] when !IsInClaim(JsonElement.Parse(entry).Said("signature")):
                    _events.Add(entry);
                    break;
                case [_, "redaction", ..]:
                    IsRedacted = true;
                    break;
            }
        }

        public IEnumerable<string> WithHistory() => Votes.Chunk(VotesPerLine).DefaultIfEmpty([])
            .Select(votes => $"{Json![..^1]},\"history\":[{string.Join(',', _events.Concat(votes).Distinct())}]}}");

        private bool IsInClaim(string signature) =>
            Json is not null && JsonElement.Parse(Json).Said("signature") == signature;
    }
}
