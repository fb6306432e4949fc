using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Assertions.Http;

/// <summary>Checks that the user has a route's permission on the subjects that a request touches.</summary>
internal static class ClaimRights
{
    public static bool May(Exchange exchange, ReadOnlySpan<byte> subject) =>
        exchange.Identity.User.MayOnClaims(NodeLogins.RightsOf(exchange.Identity.Rule.Need), subject);

    /// <summary>Returns a refusal unless the user has the permission on a subject or a whole prefix.</summary>
    public static Invalid? OnSubject(Exchange exchange, ReadOnlySpan<byte> subject) =>
        May(exchange, subject) ? null : Forbidden(exchange);

    /// <summary>A model reflects all claims under its prefix, so its routes also need read permission.</summary>
    public static Invalid? OnModel(Exchange exchange, ReadOnlySpan<byte> prefix) => OnSubject(exchange, prefix)
        ?? (exchange.Identity.User.MayOnClaims(Rights.Read, prefix) ? null : Forbidden(exchange, Need.ReadClaims));

    /// <summary>Checks a read of a subject, prefix or concept.</summary>
    /// <remarks>A read beyond the user's prefixes is refused, not filtered: its cursor would leak subjects.</remarks>
    public static Invalid? OnTarget(Exchange exchange, Route route) => route.About switch
    {
        About.Subjects => OnSubject(exchange, (exchange.Parameter("subject") ?? exchange.Parameter("prefix") ?? default).Span),
        About.Concepts when RequestTarget.DecodePath(exchange.Variable, out var path) is null => OnSubject(exchange, path.Span),
        _ => null,
    };

    /// <summary>Checks a request about a claim. A claim that the user may not read appears not to exist.</summary>
    public static Invalid? OnClaim(Exchange exchange, AssertionId id, ConceptPath? subject)
    {
        if (subject is not { } known || May(exchange, known.Span))
        {
            return null;
        }

        var refusal = Forbidden(exchange);
        return exchange.Identity.User.MayOnClaims(Rights.Read, known.Span) ? refusal : AssertionEngine.Unknown(id);
    }

    /// <summary>Checks a request about a claim, using the reader that the reply comes from.</summary>
    public static Invalid? OnClaim(Exchange exchange, AssertionId id, AssertionReader reader)
    {
        var refusal = May(exchange, []) ? null : OnClaim(exchange, id, reader.Claim(id)?.Subject);
        if (refusal is null && exchange.Identity.Rule.Need == Need.AdminClaims)
        {
            exchange.Identity.AuditAdmin(id.ToString());
        }

        return refusal;
    }

    /// <summary>A history has times and acts that nobody has signed, so only an administrator may store one.</summary>
    public static bool MayKeepHistory(Exchange exchange, ReadOnlySpan<byte> subject) =>
        exchange.Identity.User.MayOnClaims(NodeLogins.RightsOf(Need.AdminClaims), subject);

    /// <summary>Shared caches may store a reply only while all users may read everything.</summary>
    public static string CacheScope(Exchange exchange) =>
        exchange.Identity.Access.Anonymous.User?.MayOnClaims(Rights.Read, []) == true ? "public" : "private";

    public static Invalid Forbidden(Exchange exchange, Need? need = null)
    {
        var right = NodeLogins.NameOf(need ?? exchange.Identity.Rule.Need);
        exchange.Identity.AuditRefusal($"needs {right} on the subject");
        return new(ProblemCodes.Forbidden, "", $"user '{exchange.Identity.User.Name}' lacks the right {right} on this "
            + "subject or prefix; name one within the user's prefixes");
    }
}
