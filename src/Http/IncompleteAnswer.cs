namespace Trefoil.Http;

/// <summary>How the HTTP APIs mark or refuse an answer that no majority of the owners has confirmed.</summary>
internal static class IncompleteAnswer
{
    /// <summary>The response header that carries <see cref="Warning"/>.</summary>
    public const string Header = "X-Trefoil-Warning";

    /// <summary>The query parameter that asks for <see cref="Refusal"/> instead of a marked answer.</summary>
    public const string Parameter = "quorum";

    public const string Warning =
        "this answer may miss recent writes, because no majority of the owners has confirmed it";

    public const string Refusal =
        "no majority of the owners has confirmed that the data is complete: run 'trefoil cluster check', and try again";

    public const string NeedsLevel =
        "quorum=true needs feature level 5: upgrade all nodes, then run 'trefoil cluster upgrade'";
}
