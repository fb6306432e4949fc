using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Toolkit;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The counter sample of the last release, compiled once, on that release's libraries and on today's.</summary>
[Interop]
public sealed class MixedToolkitTests : IDisposable
{
    /// <summary>Enough entries and bytes that a member which misses them needs a snapshot.</summary>
    private const string FillRoute = """
        app.MapGet("/fill", async (IReplicated<Counter> counter) =>
        {
            for (var i = 0; i < 300; i++) await counter.ProposeAsync(new byte[120_000]);
        });
        app.Run();
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("trefoil-mixed-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private List<SampleProcess> _all = [];

    public void Dispose()
    {
        _all.ForEach(process => process.Dispose());
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_group_is_upgraded_and_rolled_back_under_load()
    {
        var (old, upgraded) = await BuildAsync(Release.LastBuilt().Folder);
        _all = SampleProcess.Many(3, old, $"{_folder}/data");
        _all.ForEach(process => process.Start());
        await using var load = new CounterLoad(_all);
        await load.AwaitAddsAsync(_all);

        await RestartAsync(0, upgraded, missesSnapshot: true);
        await RestartAsync(0, old);
        await RestartAsync(0, upgraded);
        await RestartAsync(1, upgraded);
        await RestartAsync(2, old, missesSnapshot: true);
        await RestartAsync(1, old);
        await RestartAsync(1, upgraded);
        await RestartAsync(2, upgraded);

        await load.CheckAsync();
        Assert.DoesNotContain(_all.SelectMany(process => process.Lines), line => line.Contains("cannot read"));

        async Task RestartAsync(int index, string[] command, bool missesSnapshot = false)
        {
            Assert.Equal(0, await _all[index].StopAsync());
            await (missesSnapshot ? _http.GetStringAsync($"{_all[1].Url}/fill") : Task.CompletedTask);
            _all[index].Command = command;
            _all[index].Start();
            await load.AwaitAddsAsync(_all);
        }
    }

    private async Task<(string[] Old, string[] Upgraded)> BuildAsync(string release)
    {
        foreach (var file in Directory.GetFiles($"{release}/docs/samples/Toolkit/ReplicatedCounter", "*.cs"))
        {
            // The padding, which Restore ignores, makes a snapshot of many chunks.
            File.WriteAllText($"{_folder}/{Path.GetFileName(file)}", File.ReadAllText(file)
                .Replace("app.Run();", FillRoute)
                .Replace("BitConverter.GetBytes(Value);", "[.. BitConverter.GetBytes(Value), .. new byte[3 << 20]];"));
        }

        File.WriteAllText($"{_folder}/Counter.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>
                <UseAppHost>false</UseAppHost><RunAnalyzers>false</RunAnalyzers><NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup><Reference Include="{release}/artifacts/bin/Hosting/release/Trefoil.*.dll" /></ItemGroup>
            </Project>
            """);
        (await Tool.RunLongAsync("dotnet", "build", _folder, "-o", $"{_folder}/old", "-nodeReuse:false", "-m:1")).Ok();
        Directory.CreateDirectory($"{_folder}/new");
        foreach (var name in Directory.GetFiles($"{_folder}/old").Select(file => Path.GetFileName(file)))
        {
            var today = $"{PackedSamples.Root}/artifacts/bin/Hosting/release/{name}";
            File.Copy(File.Exists(today) ? today : $"{_folder}/old/{name}", $"{_folder}/new/{name}");
        }

        return (CommandIn("old"), CommandIn("new"));

        string[] CommandIn(string build) =>
            ["dotnet", $"{_folder}/{build}/Counter.dll", "--Cluster:RequestTimeout=00:01:00"];
    }
}
