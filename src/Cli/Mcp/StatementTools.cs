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

    /// <summary>Equal content is the same claim, so a statement that is no longer the latest, or was erased, is
    /// repeated with a nonce.</summary>
    public async Task<JsonObject> RecordAsync(JsonElement given, CancellationToken ended)
    {
        var claim = ClaimOf(given);
        if (await PutUnlessErasedAsync(claim, ended) is { Created: true } receipt)
        {
            return Result(receipt);
        }

        var latest = (await AskAsync(claim, "recency", ended))?.Winner;
        return latest is not null && IsSame(latest.Claim with { Nonce = null }, claim)
            ? Result(new(latest.Id, Created: false, Retracted: false))
            : Result(await client.PutAsync(claim with { Nonce = $"{_clock.Next()}" }, ended));
    }

    /// <summary>Stores nothing if an equal update is all that the agent says already.</summary>
    public async Task<JsonObject> SetAsync(JsonElement given, CancellationToken ended)
    {
        var claim = ClaimOf(given);
        if (DatedUpdate.IsOutOfPeriod(claim.ValidFrom, claim.ValidTo, client.Link.Time))
        {
            throw new ArgumentException(
                "this value is not valid now, and set_claim would remove the one that is; "
                + "use record_claim for a past or future period, and retract to withdraw a claim");
        }

        var all = (await AskAsync(claim, "all", ended))?.Json.List("claims", json => new StoredClaim(json)) ?? [];
        if (all.Where(each => each.Claim.Agent == client.Agent).ToList() is [{ Claim.SetAt: not null } own]
            && IsSame(own.Claim with { SetAt = null }, claim))
        {
            return new() { ["id"] = own.Id, ["current"] = true };
        }

        var receipt = await client.SetAsync(claim, ended);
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

    private bool IsSame(Claim stored, Claim stated) =>
        stored.ComputeId() == (stated with { Agent = client.Agent }).ComputeId();

    private async Task<Receipt?> PutUnlessErasedAsync(Claim claim, CancellationToken ended)
    {
        try
        {
            return await client.PutAsync(claim, ended);
        }
        catch (ClaimException error) when (error.Code == "redacted")
        {
            return null;
        }
    }

    /// <summary>Asks about all periods. Null if there is no claim, or if the agent may write but not read.</summary>
    private async Task<Answer?> AskAsync(Claim claim, string lens, CancellationToken ended)
    {
        try
        {
            var query = new ClaimQuery { Subject = claim.Subject, Predicate = claim.Predicate, Lens = lens };
            return await client.QueryAsync(query with { AnyValidity = true }, ended).FirstOrDefaultAsync(ended);
        }
        catch (ClaimException error) when (error.Code is "forbidden" or "too_many_claims")
        {
            return null;
        }
    }
}
