using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Counts what an export holds and lacks.</summary>
internal sealed class ExportSummary
{
    private long _claims;
    private long _votes;
    private long _reviews;
    private long _retracted;
    private long _unsigned;

    /// <summary>The retracted and rejected claims that are not exported.</summary>
    public long LeftOut { get; set; }

    public bool HasModels { get; set; }

    public void Count(JsonElement claim, int votes, bool isReviewed, bool isRetracted)
    {
        var isUnsigned = claim.Said("agent").Length > 0 && claim.Said("signature").Length == 0;
        _claims++;
        _votes += votes;
        _reviews += isReviewed ? 1 : 0;
        _retracted += isRetracted ? 1 : 0;
        _unsigned += isUnsigned ? 1 : 0;
    }

    /// <summary>The counts, and what an import needs beside the file.</summary>
    public IEnumerable<string> Lines(ExportContent content)
    {
        yield return content == ExportContent.Everything
            ? $"{_claims} claims exported, with {_votes} votes, {_reviews} reviews and {_retracted} retractions"
            : $"{_claims} claims exported; not exported: {LeftOut} retracted or rejected, {_votes} votes, {_reviews} reviews";
        if (HasModels)
        {
            yield return "After an import, run `trefoil assert learn` for each model of `trefoil assert models`.";
        }

        if (_unsigned > 0)
        {
            yield return $"{_unsigned} claims have an agent but no signature. Their import needs require_signatures off.";
        }
    }
}
