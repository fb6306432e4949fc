using System.Net;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>The values of <c>Host</c> that a port without authentication answers to.</summary>
/// <remarks>A web page can point its own domain at any address, and the browser then treats that server as the page's
/// own (DNS rebinding). Only <c>Host</c> shows this. So a name passes only if no stranger can register it.</remarks>
/// <param name="allowed">The setting <c>allowed_hosts</c>: names, <c>*.DOMAIN</c> or <c>*</c>.</param>
/// <param name="own">The names that the server's settings and its cluster give it.</param>
internal sealed class HostNames(IReadOnlyList<string> allowed, Func<IEnumerable<string>> own)
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
    private const string Services = ".svc.";

    private readonly string[] _patterns =
        [.. allowed.Select(NameOf), Dns.GetHostName(), "*.svc", "*.cluster.local"];

    /// <summary>Why the request's host is refused; null if it is not.</summary>
    public string? Refusal(HttpRequest request)
    {
        var name = NameOf(request.Headers.Host.ToString());
        return IsLocal(name) || IsListed(name) || IsOwn(name) ? null
            : $"a server without a password does not answer to the host name '{name}', because a web page could "
                + "use it. Add the name to allowed_hosts, or set a password";
    }

    private static string NameOf(string host) => new HostString(host).Host.TrimEnd('.');

    private static bool IsLocal(string name) =>
        !name.Contains('.', StringComparison.Ordinal) || IPAddress.TryParse(name, out _);

    /// <summary>A pod's name also shows the domain of its Kubernetes cluster, which need not be cluster.local.</summary>
    private static bool IsNamedBy(string name, string own) => name.Equals(own, AnyCase)
        || (own.IndexOf(Services, AnyCase) is > 0 and var domain && name.EndsWith(own[domain..], AnyCase));

    private bool IsListed(string name) => _patterns.Any(pattern => pattern is "*" or ['*', '.', ..]
        ? name.EndsWith(pattern[1..], AnyCase)
        : name.Equals(pattern, AnyCase));

    private bool IsOwn(string name) => own().Any(known => IsNamedBy(name, known.TrimEnd('.')));
}
