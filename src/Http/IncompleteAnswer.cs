namespace Trefoil.Http;

/// <summary>What a client wants if no majority of the owners confirms its read.</summary>
internal enum ReadRule
{
    /// <summary>An error, unless the operator allows marked answers or the feature level has no barriers.</summary>
    Default,

    /// <summary>An error in every case.</summary>
    Quorum,

    /// <summary>A marked answer.</summary>
    Stale,
}

/// <summary>How the HTTP APIs refuse or mark an answer that no majority of the owners has confirmed.</summary>
internal static class IncompleteAnswer
{
    /// <summary>The response header that carries <see cref="Warning"/>.</summary>
    public const string Header = "X-Trefoil-Warning";

    /// <summary>The query parameters that choose a <see cref="ReadRule"/>.</summary>
    public const string Quorum = "quorum", Stale = "stale";

    public const string Warning =
        "this answer may miss recent writes, because no majority of the owners has confirmed it";

    /// <summary>For a read that cannot take a marked answer.</summary>
    public const string Refusal = $"{Unconfirmed}: {Remedy}";

    public const string Contradiction = "quorum=true and stale=true exclude each other: pass one of them";

    private const string Unconfirmed = "no majority of the owners has confirmed that the data is complete";
    private const string Remedy = "run 'trefoil cluster check', and try again";

    public static ReadRule RuleOf(bool isQuorum, bool isStale) =>
        isQuorum ? ReadRule.Quorum : isStale ? ReadRule.Stale : ReadRule.Default;

    /// <summary>Whether a read is marked instead of refused, given the node's setting <c>stale_reads</c>.</summary>
    public static bool AllowsMark(this ReadRule rule, bool isAllowedByNode) =>
        rule == ReadRule.Stale || (rule == ReadRule.Default && isAllowedByNode);

    /// <param name="hasTimedOut">Owners answered, but none caught up in time.</param>
    /// <param name="mayBeStale">The request could have asked for a marked answer.</param>
    public static string RefusalOf(bool hasTimedOut, bool mayBeStale)
    {
        var cause = hasTimedOut ? "they are slow or still comparing their copies" : "too few of them can be reached";
        var option = mayBeStale ? "pass stale=true (--stale) for an answer that may miss recent writes, or " : "";
        return $"{Unconfirmed}, because {cause}: {option}{Remedy}";
    }
}
