using Microsoft.AspNetCore.Http;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>What a request is about, which tells where in a cluster it can be answered.</summary>
internal enum About
{
    /// <summary>The node that was asked.</summary>
    Node,

    /// <summary>One subject, or those of a prefix.</summary>
    Subjects,

    /// <summary>A place in the tree of concepts.</summary>
    Concepts,

    /// <summary>One claim, by its id.</summary>
    Claim,

    /// <summary>What its body says.</summary>
    Content,

    /// <summary>Learned models, which every node has.</summary>
    Models,
}

/// <summary>One method of one path.</summary>
/// <param name="Method">GET (which answers HEAD too) or POST.</param>
/// <param name="Pattern">The path; <c>{id}</c> stands for one segment, <c>{path}</c> for all the rest.</param>
/// <param name="Need">The right that it needs.</param>
/// <param name="About">Where it can be answered.</param>
/// <param name="Handle">Answers with what is here.</param>
/// <param name="Parameters">Names of the query parameters it knows.</param>
internal sealed record Route(
    string Method, string Pattern, Need Need, About About, Func<Exchange, Task> Handle, params string[] Parameters)
{
    /// <summary>True without recovery: what tells how the server is.</summary>
    public bool IsAlwaysOpen { get; init; }

    /// <summary>A write that does not depend on what is stored.</summary>
    public bool IsBlind { get; init; }

    /// <summary>It returns claims, so it passes a read barrier and takes <c>quorum</c> and <c>stale</c>.</summary>
    public bool IsRead => Method == "GET" && Need is Need.ReadClaims or Need.AdminClaims;

    /// <summary>It stores records, so only an active cluster serves it.</summary>
    public bool IsWrite { get; init; } =
        Method == "POST" && Need is Need.WriteClaims or Need.ReviewClaims or Need.AdminClaims;

    /// <inheritdoc cref="RouteRule.IsBulk"/>
    public bool IsBulk { get; init; }

    /// <summary>The name in the pattern's braces; null if it has none.</summary>
    public string? Variable => Pattern.Split('{', '}') is [_, var name, _] ? name : null;

    public Endpoint Endpoint { get; } = new(null, null, Pattern);

    /// <summary>Whether the path is one of this route's, and what stands for its variable.</summary>
    public bool Matches(string path, out string variable)
    {
        variable = "";
        var open = Pattern.IndexOf('{', StringComparison.Ordinal);
        if (open < 0)
        {
            return path == Pattern;
        }

        var close = Pattern.IndexOf('}', StringComparison.Ordinal);
        var before = Pattern.AsSpan(..open);
        var after = Pattern.AsSpan(close + 1);
        if (path.Length <= before.Length + after.Length
            || !path.AsSpan().StartsWith(before) || !path.AsSpan().EndsWith(after))
        {
            return false;
        }

        variable = path[before.Length..^after.Length];
        return Pattern[open..(close + 1)] == "{path}" || !variable.Contains('/', StringComparison.Ordinal);
    }
}
