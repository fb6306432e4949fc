using System.CommandLine;
using System.IO.Compression;
using System.Net;
using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>Everything that a release offered to programs is still there. Each release has a gzipped list of it.</summary>
/// <remarks>To record a release, run this test on its build with <c>TREFOIL_RECORD_RELEASE=version</c>.</remarks>
[Interop]
public sealed class ReleasedSurfaceTests
{
    private static readonly string[] OtherPaths =
    [
        "/ping", "/health", "/healthz", "/readyz", "/primary", "/metrics", "/query", "/write", "/api/v2/write",
        "/api/v1/prom/read", "/api/v1/prom/write", "/v1/keys", "/v1/overview",
    ];

    [Fact]
    public async Task No_type_member_flag_setting_command_route_or_metric_of_a_release_is_gone()
    {
        SortedSet<string> surface = new([.. OfAssemblies(), .. await OfNodeAsync(), .. Metrics()], StringComparer.Ordinal);
        surface.UnionWith(await ClientSurface.ReadAsync());
        if (Release.Recording is { } version)
        {
            await using var writer = new StreamWriter(Release.Record(SurfaceOf(version)));
            await writer.WriteAsync(string.Join('\n', surface));
        }

        var released = Release.All.SelectMany(release => Lines(SurfaceOf(release.Version))).ToList();
        Assert.Equal(
            ["api", "command", "config", "flag", "key", "mcp", "metric", "python", "route", "typescript"],
            released.Select(Kind).Distinct().Order());
        var missing = released.Except(surface).ToList();
        Assert.True(missing.Count == 0, $"released, and now missing:\n{string.Join('\n', missing.Take(100))}");

        static string Kind(string line) => line.Split(' ')[0];
    }

    /// <summary>Reads the assembly of every project in src, from the build that these tests are part of.</summary>
    private static List<string> OfAssemblies()
    {
        var context = new AssemblyLoadContext("program");
        context.Resolving += (_, name) => Load("Aspire.Hosting", name.Name!); // These tests have all other packages.
        var libraries = new DirectoryInfo(Path.Combine(PackedSamples.Root, "src")).GetDirectories()
            .Where(project => project.Name != "Cli")
            .Select(project => Load(project.Name, $"Trefoil.{project.Name}")).ToList();
        var program = Load("Cli", "trefoil");
        var root = (Command)program.GetType("Trefoil.Cli.CommandLine")!.GetMethod("Root")!.Invoke(null, null)!;
        var keys = (IEnumerable<object>)libraries.Single(library => library.GetName().Name == "Trefoil.Node")
            .GetType("Trefoil.Node.Configuration.ConfigKeys")!.GetProperty("All")!.GetValue(null)!;
        return
        [
            .. libraries.SelectMany(PublicApi.Of),
            .. Flags(root, "flag trefoil"),
            .. keys.Select(key => $"key {key.GetType().GetProperty("Name")!.GetValue(key)}"),
        ];

        Assembly Load(string project, string name) =>
            context.LoadFromAssemblyPath($"{PackedSamples.Root}/artifacts/bin/{project}/release/{name}.dll");
    }

    private static IEnumerable<string> Flags(Command command, string path) =>
    [
        $"{path} with {command.Arguments.Count} arguments",
        .. command.Options.SelectMany(option => option.Aliases.Append(option.Name)).Select(name => $"{path} {name}"),
        .. command.Subcommands.SelectMany(verb => Flags(verb, $"{path} {verb.Name}")),
    ];

    private static async Task<List<string>> OfNodeAsync()
    {
        await using var node = await LocalCluster.WithAllModelsAsync(1, "--set", "gateway=true");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var (api, gateway, points) = (Url(101), Url(201), Url(501));
        await Eventually.See("start", "a ready gateway", () => StatusAsync("GET", $"{gateway}/readyz"),
            status => status == HttpStatusCode.OK, TimeSpan.FromSeconds(60));
        using var description = JsonDocument.Parse(await http.GetStringAsync(new Uri($"{api}/openapi.json")));
        List<string> lines =
        [
            .. (await node.CallAsync(1, "COMMAND", "LIST")).Split('\n').Select(name => $"command {name}"),
            .. (await node.CallAsync(1, "CONFIG", "GET", "*")).Split('\n').Chunk(2).Select(pair => $"config {pair[0]}"),
            .. description.RootElement.GetProperty("paths").EnumerateObject().SelectMany(path =>
                path.Value.EnumerateObject().Select(method => $"route api {method.Name} {path.Name}")),
        ];
        foreach (var (name, port) in new[] { ("api", api), ("gateway", gateway), ("points", points) })
        {
            foreach (var (method, path) in OtherPaths.SelectMany(path => new[] { ("GET", path), ("POST", path) }))
            {
                if (await StatusAsync(method, port + path) is not (HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed))
                {
                    lines.Add($"route {name} {method} {path}");
                }
            }
        }

        return lines;

        string Url(int offset) => $"http://127.0.0.1:{node.BasePort + offset}";

        async Task<HttpStatusCode?> StatusAsync(string method, string url)
        {
            try
            {
                using var request = new HttpRequestMessage(new HttpMethod(method), url);
                using var response = await http.SendAsync(request);
                return response.StatusCode;
            }
            catch (HttpRequestException) when (url.EndsWith("/readyz", StringComparison.Ordinal))
            {
                return null; // The gateway starts last.
            }
        }
    }

    /// <summary>A node shows only metrics that have a value. The reference is generated from the code, and has all.</summary>
    private static IEnumerable<string> Metrics() =>
        from line in File.ReadLines(Release.PathOf("../../../docs/reference/metrics.md"))
        where line.StartsWith("| `", StringComparison.Ordinal)
        let cells = line.Replace("`", "", StringComparison.Ordinal).Split('|', StringSplitOptions.TrimEntries)
        from label in cells[3].Split(", ").Append("").Distinct()
        select $"metric {cells[1]} {cells[2]} {label}";

    private static string[] Lines(string path)
    {
        using var reader = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        return reader.ReadToEnd().Split('\n');
    }

    private static string SurfaceOf(string version) => Release.PathOf($"surface-{version}.txt.gz");
}
