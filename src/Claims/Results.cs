using System.Text.Json;

namespace Trefoil.Claims;

/// <summary>A claim is stored.</summary>
/// <param name="Id">The hash of its content.</param>
/// <param name="Created">False if it was there already, perhaps from an attempt that was retried.</param>
/// <param name="Retracted">It was retracted before, and stays so.</param>
public sealed record Receipt(string Id, bool Created, bool Retracted)
{
    /// <summary>Its author has set a later value, which stays current.</summary>
    public bool Replaced { get; init; }
}

/// <summary>A claim, and what has happened to it.</summary>
public sealed class StoredClaim
{
    internal StoredClaim(JsonElement json) => Json = json;

    /// <summary>The node's whole answer.</summary>
    public JsonElement Json { get; }

    /// <summary>The hash of its content.</summary>
    public string Id => Json.GetProperty("assertion").Text("id")!;

    /// <summary>What was stated. It has its signature only if it comes from <c>GetAsync</c>.</summary>
    public Claim Claim => ClaimJson.ReadClaim(Json.GetProperty("assertion"));

    /// <summary>Its review state.</summary>
    public string State => Json.Text("state")!;

    /// <summary>The sum of its votes.</summary>
    public double Votes => Json.GetProperty("votes").GetProperty("sum").GetDouble();

    /// <summary>Whether its author or an administrator has retracted it.</summary>
    public bool Retracted => Json.Flag("retracted");
}

/// <summary>One of the values that compete.</summary>
/// <param name="Value">The value.</param>
/// <param name="Share">Its share of all confidence.</param>
/// <param name="Posterior">Its probability, under the reliability lens.</param>
/// <param name="Ids">The claims that state it.</param>
public sealed record ValueGroup(ClaimValue Value, double Share, double? Posterior, IReadOnlyList<string> Ids);

/// <summary>What a lens says about one subject and predicate.</summary>
public sealed class Answer
{
    internal Answer(JsonElement json) => Json = json;

    /// <summary>The node's whole answer, with its explanation if one was asked for.</summary>
    public JsonElement Json { get; }

    /// <summary>The subject.</summary>
    public string Subject => Json.Text("subject")!;

    /// <summary>The predicate.</summary>
    public string Predicate => Json.Text("predicate")!;

    /// <summary>The winning claim; null if none counts.</summary>
    public StoredClaim? Winner => Json.Find("winner") is { } winner ? new(winner) : null;

    /// <summary>The winner's value, or the estimate of a lens that averages numbers.</summary>
    public ClaimValue? Value => Json.Find("estimate") is { } estimate ? estimate.GetDouble() : Winner?.Claim.Value;

    /// <summary>How much the claims disagree, from 0 to 1; NaN if they are too many to compare.</summary>
    public double Conflict => Json.Flag("latestOnly") ? double.NaN : Json.Find("conflict")?.GetDouble() ?? 0;

    /// <summary>Unanimous, Agreed or Contested; null if no claim counts.</summary>
    public string? Verdict => Json.Text("verdict");

    /// <summary>The competing values, best first, under the lenses that rank values.</summary>
    public IReadOnlyList<ValueGroup> Groups => Json.List("groups", group => new ValueGroup(
        ClaimJson.ReadValue(group.GetProperty("object")), group.GetProperty("share").GetDouble(),
        group.Find("posterior")?.GetDouble(), group.List("ids", id => id.GetString()!)));
}

/// <summary>A record that has arrived.</summary>
/// <param name="Position">Pass it to <c>FollowAsync</c> to go on after this event.</param>
/// <param name="Kind">claim, signature, vote, retraction, lifecycle, redaction or model.</param>
/// <param name="Json">The record.</param>
public sealed record FeedEvent(string Position, string Kind, JsonElement Json)
{
    /// <summary>The id of the claim that it is about.</summary>
    public string Id => Json.Text("id")!;

    /// <summary>The claim, if the event is one and it has not been redacted.</summary>
    public Claim? Claim => Json.Find("assertion") is { } claim ? ClaimJson.ReadClaim(claim) : null;
}
