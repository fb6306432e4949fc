using System.IO.Compression;
using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Service;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Dashboard;

/// <summary>Serves the files built from <c>ui/</c>, or a page that explains how to build them.</summary>
/// <param name="assembly">Embeds the files as <c>ui/NAME</c>, if they existed at compile time.</param>
/// <param name="membersFor">The API ports that the page may health-check, to fail over when its own node dies.</param>
internal sealed class DashboardFiles(Assembly assembly, Func<Exchange, IEnumerable<HostPort>> membersFor)
{
    private const string Page = "index.html";

    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
        + "connect-src 'self'";

    private static readonly Dictionary<string, string> Types = new()
    {
        [".html"] = "text/html; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".svg"] = "image/svg+xml",
    };

    private readonly Lazy<Dictionary<string, Asset>> _files = new(() => Read(assembly));

    private static ReadOnlySpan<byte> NotBuilt => """
        <!doctype html>
        <html lang="en">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>Trefoil</title>
        <h1>This build of Trefoil has no dashboard</h1>
        <p>The dashboard is built with npm, which was missing or failed. Everything else works.</p>
        <ol>
        <li>Install Node.js 26 or newer, with npm.</li>
        <li>Run <code>build/ui.sh</code> in your clone of Trefoil.</li>
        <li>Restart the nodes with <code>./trefoil</code>.</li>
        </ol>
        <p>The .NET tool and the release archives include the dashboard.
        In a terminal, <code>trefoil top</code> shows the same overview.</p>
        </html>
        """u8;

    public static void AddTo(NodeContext node)
    {
        var files = new DashboardFiles(
            typeof(DashboardFiles).Assembly,
            exchange => exchange.Identity.User is { IsAdmin: true } or { ReadsMetrics: true }
                ? node.Cluster.Topology.Machines.Select(member => new HostPort(member.Endpoints.Host, member.Endpoints.ApiPort))
                : []);
        node.Api.NodeRoutes["/ui"] = node.Api.NodeRoutes["/ui/{path}"] = files.AnswerAsync;
    }

    public Task AnswerAsync(Exchange exchange)
    {
        var name = exchange.Variable.Length == 0 ? Page : exchange.Variable;

        // The page's links are relative to /ui, so it is not served under its file name.
        if (exchange.Variable == Page || !_files.Value.TryGetValue(name, out var file))
        {
            return exchange.RefuseAsync(ProblemCodes.UnknownRoute, "the dashboard has no such file; its page is /ui");
        }

        var (asked, headers) = (exchange.Context.Request.GetTypedHeaders(), exchange.Context.Response.Headers);
        headers.ContentSecurityPolicy = name == Page ? Policy + HealthChecks(membersFor(exchange)) : Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        headers.CacheControl = "private, no-cache";
        headers.ETag = file.Tag.ToString();
        headers.Append(HeaderNames.Vary, HeaderNames.AcceptEncoding);
        if (asked.IfNoneMatch.Any(tag => tag.Compare(file.Tag, useStrongComparison: false)))
        {
            exchange.Context.Response.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }

        var isPacked = asked.AcceptEncoding.Any(coding => coding.Value == "gzip" && coding.Quality != 0);
        if (isPacked)
        {
            headers.ContentEncoding = "gzip";
        }

        return exchange.AnswerAsync(200, Types[Path.GetExtension(name)], isPacked ? file.Packed : file.Plain);
    }

    /// <summary>A Content-Security-Policy can list only DNS names and IPv4 addresses.</summary>
    private static string HealthChecks(IEnumerable<HostPort> members) => string.Concat(members
        .Where(member => member.Host.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-'))
        .Take(32) // Proxies limit the size of headers: nginx to 4 KiB.
        .Where(member => member.Host.Length is > 0 and < 80)
        .Select(member => $" {member}/healthz"));

    private static Dictionary<string, Asset> Read(Assembly assembly)
    {
        var files = new Dictionary<string, Asset> { [Page] = Asset.Of(NotBuilt.ToArray()) };
        foreach (var name in assembly.GetManifestResourceNames().Where(name => name.StartsWith("ui/", StringComparison.Ordinal)))
        {
            using var stream = assembly.GetManifestResourceStream(name)!;
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            files[name["ui/".Length..]] = Asset.Of(bytes);
        }

        return files;
    }

    private sealed record Asset(byte[] Plain, byte[] Packed, EntityTagHeaderValue Tag)
    {
        public static Asset Of(byte[] bytes)
        {
            using var packed = new MemoryStream();
            using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
            {
                gzip.Write(bytes);
            }

            return new(bytes, packed.ToArray(), new($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 12)}\"", isWeak: true));
        }
    }
}
