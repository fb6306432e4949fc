using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Turns the events of a feed into claims in the order of their ingestion, which lenses and updates go
/// by.</summary>
/// <remarks>A feed has the order of arrival at one owner, which repairs and moves change. The events are first sorted
/// by id, to join each claim with the acts on it, and the claims are then sorted by time.</remarks>
internal sealed class ExportOrder(string directory, bool withRetracted) : IDisposable
{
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
                $"{SortableTime(data.Said("hlc"))} {made.GetRawText()}",
            "lifecycle" => $"{SortableTime(data.Said("hlc"))} {data.Said("state")}",
            "vote" or "retraction" or "redaction" => "",
            _ => null,
        };
        if (detail is not null)
        {
            _byId.Add($"{data.Said("id")} {record.Kind} {detail}");
        }
    }

    /// <summary>Each claim as JSON, the earliest first.</summary>
    public IEnumerable<string> Claims()
    {
        var joined = new Joined("");
        foreach (var fields in _byId.Read().Select(line => line.Split(' ', 4)))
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

    private void Keep(Joined joined)
    {
        if (joined.Json is not { } json || joined.IsRedacted)
        {
            return;
        }

        if (joined.IsRetracted && !withRetracted)
        {
            Summary.LeftOut++;
            return;
        }

        Summary.Count(JsonElement.Parse(json), joined.Votes, joined.State, joined.IsRetracted);
        _byTime.Add($"{joined.Time}{joined.Id} {json}");
    }

    /// <summary>The events of one id. A record that changes during the export comes twice.</summary>
    private sealed class Joined(string id)
    {
        public string Id => id;

        public string? Time { get; private set; }

        public string? Json { get; private set; }

        /// <summary>Of its last review; null if it has none.</summary>
        public string? State { get; private set; }

        public int Votes { get; private set; }

        public bool IsRetracted { get; private set; }

        public bool IsRedacted { get; private set; }

        /// <summary>Takes the events of each kind in the order of their times.</summary>
        public void Add(string[] fields)
        {
            switch (fields)
            {
                case [_, "claim", var time, var json] when Json is null:
                    (Time, Json) = (time, json);
                    break;
                case [_, "lifecycle", _, var state]:
                    State = state;
                    break;
                case [_, "vote", ..]:
                    Votes++;
                    break;
                case [_, "retraction", ..]:
                    IsRetracted = true;
                    break;
                case [_, "redaction", ..]:
                    IsRedacted = true;
                    break;
            }
        }
    }
}
