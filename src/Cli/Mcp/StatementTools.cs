using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Trefoil.Claims;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Mcp;

/// <summary>The tools that store claims.</summary>
internal sealed class StatementTools(ClaimClient client)
{
    /// <summary>What follows the subject and the predicate.</summary>
    public static readonly ToolParameter[] Parameters =
    [
        new("value", "What the source states. Spell equal values alike.") { Type = null, IsRequired = true },
        new("type", "Default: Text, Number or Boolean, as the value is. A Reference is another subject.")
        {
            Choices = ClaimCodec.Types,
        },
        new("confidence", "How sure the statement is.") { Type = "number", Range = (0, 1), IsRequired = true },
        new("source", "Where you found it: a URL, or a short citation.") { IsRequired = true },
        new("source_class", "The kind of source, from best to worst.") { Choices = ClaimCodec.Classes },
        ToolTime.Parameter("valid_from", "Since when it is true."),
        ToolTime.Parameter("valid_to", "From when it is no longer true."),
        ToolTime.Parameter("asserted_at", "When the source stated it."),
    ];

    private readonly UpdateClock _clock = new(client.Link.Time);

    /// <summary>Equal content is the same claim, so a statement that is no longer the latest is repeated with a
    /// nonce.</summary>
    public async Task<JsonObject> RecordAsync(JsonElement given, CancellationToken ended)
    {
        var claim = ClaimOf(given);
        var receipt = await client.PutAsync(claim, ended);
        if (receipt.Created)
        {
            return Result(receipt);
        }

        var latest = await LatestAsync(claim, ended);
        return latest is not null && (latest.Claim with { Nonce = null }).ComputeId() == receipt.Id
            ? Result(new(latest.Id, Created: false, Retracted: false))
            : Result(await client.PutAsync(claim with { Nonce = $"{_clock.Next()}" }, ended));
    }

    public async Task<JsonObject> SetAsync(JsonElement given, CancellationToken ended)
    {
        var receipt = await client.SetAsync(ClaimOf(given), ended);
        return new() { ["id"] = receipt.Id, ["current"] = !receipt.Replaced };
    }

    private static JsonObject Result(Receipt receipt) =>
        new() { ["id"] = receipt.Id, ["created"] = receipt.Created, ["retracted"] = receipt.Retracted };

    private static Claim ClaimOf(JsonElement given) => new(
        given.Said("subject"), given.Said("predicate"), ValueOf(given.Member("value"), given.Text("type")),
        given.Member("confidence").GetDouble())
    {
        SourceUri = given.Text("source"),
        SourceClass = given.Text("source_class"),
        ValidFrom = ToolTime.Read(given, "valid_from"),
        ValidTo = ToolTime.Read(given, "valid_to"),
        AssertedAt = ToolTime.Read(given, "asserted_at"),
    };

    private static ClaimValue ValueOf(JsonElement value, string? type) => (type, value.ValueKind) switch
    {
        (null or "Text", JsonValueKind.String) => value.GetString()!,
        ("Reference", JsonValueKind.String) => ClaimValue.Reference(value.GetString()!),
        (null or "Number", JsonValueKind.Number) => value.GetDouble(),
        ("Integer", _) when long.TryParse(value.ToString(), NumberStyles.AllowLeadingSign, null, out var whole) =>
            whole,
        (null or "Boolean", JsonValueKind.True or JsonValueKind.False) => value.GetBoolean(),
        _ => throw new ArgumentException($"the value is no {type}; pass a value of that type, or leave out type"),
    };

    /// <summary>Null if there is none, or if the agent may write but not read.</summary>
    private async Task<StoredClaim?> LatestAsync(Claim claim, CancellationToken ended)
    {
        try
        {
            return (await client.AskAsync(claim.Subject, claim.Predicate, "recency", ended))?.Winner;
        }
        catch (ClaimException error) when (error.Code is "forbidden" or "too_many_claims")
        {
            return null;
        }
    }
}
