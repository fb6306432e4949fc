using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Http;
using Trefoil.Node.Dashboard;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>With this assembly, which has no dashboard, as a build without npm has none.</summary>
public sealed class DashboardFilesTests
{
    private readonly DashboardFiles _files = new(
        typeof(DashboardFilesTests).Assembly,
        _ => [new HostPort("db-1.example", 18180), new HostPort("::1", 18180), new HostPort("a;script-src", 1)]);

    [Fact]
    public async Task Without_the_built_files_the_page_says_how_to_get_them()
    {
        var (response, body) = await GetAsync("");

        Assert.Equal((200, "text/html; charset=utf-8"), (response.StatusCode, response.ContentType));
        Assert.Contains("Run <code>build/ui.sh</code>", Encoding.UTF8.GetString(body), StringComparison.Ordinal);
        Assert.Equal(404, (await GetAsync("app.js")).Response.StatusCode);
    }

    [Fact]
    public async Task The_policy_allows_only_the_own_origin_and_the_health_checks_of_members()
    {
        var headers = (await GetAsync("")).Response.Headers;

        Assert.Equal(
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'none'; require-trusted-types-for 'script'; connect-src 'self' db-1.example:18180/healthz",
            headers.ContentSecurityPolicy);
        Assert.Equal("nosniff", headers.XContentTypeOptions);
    }

    [Fact]
    public async Task A_file_is_compressed_on_request_and_not_sent_to_who_has_it()
    {
        var (plain, text) = await GetAsync("", ("Accept-Encoding", "br, gzip;q=0"), ("If-None-Match", "\"other\""));
        var (packed, bytes) = await GetAsync("", ("Accept-Encoding", "gzip, br"));
        var (known, nothing) = await GetAsync("", ("If-None-Match", $"\"other\", {plain.Headers.ETag}"));

        using var unpacked = new StreamReader(new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress));
        Assert.Equal(Encoding.UTF8.GetString(text), await unpacked.ReadToEndAsync(TestContext.Current.CancellationToken));
        Assert.Equal(("", "gzip"), ($"{plain.Headers.ContentEncoding}", $"{packed.Headers.ContentEncoding}"));
        Assert.Equal((304, 0), (known.StatusCode, nothing.Length));
    }

    private async Task<(HttpResponse Response, byte[] Body)> GetAsync(string file, params (string Name, string Value)[] headers)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };
        Array.ForEach(headers, header => context.Request.Headers[header.Name] = header.Value);
        await _files.AnswerAsync(new Exchange(context, new()) { Variable = file });
        return (context.Response, body.ToArray());
    }
}
