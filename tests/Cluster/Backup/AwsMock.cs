using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Web;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Backup;

/// <summary>An empty S3 bucket, STS and a container's credentials on one loopback port, and a home directory.</summary>
internal sealed class AwsMock : IDisposable
{
    private readonly HttpListener _server = new();
    private int _issued;

    public AwsMock()
    {
        _server.Prefixes.Add(Url + "/");
        _server.Start();
        _ = Task.Run(ServeAsync);
    }

    public string Url { get; } = $"http://127.0.0.1:{Ports.Take()}";

    public string Home { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    /// <summary>Such as <c>s3 KEY REGION</c>, <c>AssumeRole KEY REGION ROLE</c> or <c>container</c>.</summary>
    public ConcurrentQueue<string> Heard { get; } = [];

    /// <summary>Of the credentials that it issues, which are named ISSUED1, ISSUED2 and so on.</summary>
    public TimeSpan Lifetime { get; set; } = TimeSpan.FromHours(1);

    public string Write(string name, string text)
    {
        var path = Path.Combine(Home, name);
        File.WriteAllText(path, text);
        return path;
    }

    /// <summary>Runs <c>backup list</c> with nothing inherited. As its proxy, the mock gets any stray request.</summary>
    public Task<ToolResult> ListAsync(bool usesChain, params string[] variables) => Tool.RunAsync("env", [
        "-i", $"DOTNET_ROOT={Environment.GetEnvironmentVariable("DOTNET_ROOT")}", "AWS_EC2_METADATA_DISABLED=true",
        $"HOME={Home}", $"AWS_CONFIG_FILE={Home}/config", $"AWS_SHARED_CREDENTIALS_FILE={Home}/credentials",
        $"AWS_ENDPOINT_URL={Url}", $"http_proxy={Url}", $"https_proxy={Url}", "no_proxy=127.0.0.1", .. variables,
        Tool.Trefoil, "backup", "list", "--from", "s3://bucket/a",
        .. usesChain ? ["--aws-credential-chain"] : Array.Empty<string>()]);

    public void Dispose()
    {
        _server.Close();
        Directory.Delete(Home, recursive: true);
    }

    private async Task ServeAsync()
    {
        while (await _server.GetContextAsync() is var call)
        {
            using var reader = new StreamReader(call.Request.InputStream);
            var (status, body) = Answer(call.Request, await reader.ReadToEndAsync());
            call.Response.StatusCode = status;
            call.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
        }
    }

    private (int Status, string Body) Answer(HttpListenerRequest request, string body)
    {
        var scope = request.Headers["Authorization"]?.Split("Credential=")[^1].Split('/');
        var signer = scope is [var key, _, var region, ..] ? $"{key} {region}" : "unsigned";
        if (request.Url!.AbsolutePath.StartsWith("/bucket", StringComparison.Ordinal))
        {
            Heard.Enqueue($"s3 {signer}");
            return (200, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>");
        }

        var (id, end) = ($"ISSUED{++_issued}", $"{(TimeProvider.System.GetUtcNow() + Lifetime).UtcDateTime:O}");
        if (request.Url.AbsolutePath == "/container")
        {
            Heard.Enqueue("container");
            return (200, $$"""{"AccessKeyId":"{{id}}","SecretAccessKey":"s","Token":"t","Expiration":"{{end}}"}""");
        }

        var form = HttpUtility.ParseQueryString(body);
        var action = form["Action"];
        Heard.Enqueue($"{action} {signer} {form["RoleArn"]} {form["WebIdentityToken"]}".TrimEnd());
        return form["WebIdentityToken"] == "expired"
            ? (400, "<ErrorResponse><Error><Code>AccessDenied</Code>"
                + "<Message>Not this token</Message></Error></ErrorResponse>")
            : (200, $"<{action}Response><{action}Result><Credentials><AccessKeyId>{id}</AccessKeyId>"
                + $"<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>{end}</Expiration>"
                + $"</Credentials></{action}Result></{action}Response>");
    }
}
