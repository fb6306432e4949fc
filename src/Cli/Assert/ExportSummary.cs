using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Counts what an export holds and lacks, and says which answers its import can change.</summary>
/// <remarks>Nodes do not store the signatures of acts, so no other node could take those in their agents'
/// names.</remarks>
internal sealed class ExportSummary
{
    private long _claims;
    private long _votes;
    private long _reviews;
    private long _rejected;
    private long _retracted;
    private long _unsigned;

    /// <summary>The retracted claims that are not exported.</summary>
    public long LeftOut { get; set; }

    /// <summary>Counts an exported claim. <paramref name="state"/> is that of its last review, or null.</summary>
    public void Count(JsonElement claim, int votes, string? state, bool isRetracted)
    {
        var isUnsigned = claim.Said("agent").Length > 0 && claim.Said("signature").Length == 0;
        _claims++;
        _votes += votes;
        _reviews += state is null ? 0 : 1;
        _rejected += state == "Rejected" && claim.Said("lifecycle") != state ? 1 : 0;
        _retracted += isRetracted ? 1 : 0;
        _unsigned += isUnsigned ? 1 : 0;
    }

    public override string ToString() =>
        $"{_claims} claims exported; not exported: {LeftOut} retracted, {_votes} votes, {_reviews} reviews";

    /// <summary>A few lines on what differs after an import.</summary>
    public IEnumerable<string> Differences()
    {
        (long Count, string Effect)[] effects =
        [
            (_claims, "Claims keep their order but get new times, so answers with asOf or decay differ."),
            (_claims, "The reliability lens has no model until you run `trefoil assert learn`."),
            (_votes, "The votes are gone, so the vote lens can choose other claims."),
            (_reviews, "The reviews are gone, so each claim has the lifecycle that it states."),
            (_rejected, $"{_rejected} rejected claims count again, in every lens."),
            (_retracted, $"{_retracted} retracted claims count again, in every lens."),
            (_unsigned, $"{_unsigned} claims have an agent but no signature, and need require_signatures off."),
        ];
        var lines = effects.Where(each => each.Count > 0).Select(each => $"  {each.Effect}");
        return _claims == 0 ? [] : ["After an import:", .. lines, "To keep everything, use `trefoil backup`."];
    }
}
