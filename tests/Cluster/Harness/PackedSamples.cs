using System.Text.RegularExpressions;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>Samples that are built in a temporary folder, from packages of the current build.</summary>
/// <param name="name">Their folder in <c>docs/samples</c>.</param>
/// <param name="projects">All that they depend on. The restore fails if they need another project.</param>
public abstract class PackedSamples(string name, params string[] projects) : IAsyncLifetime
{
    public static readonly string Root = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../../../.."));

    public string Folder { get; } = Directory.CreateTempSubdirectory("trefoil-samples-").FullName;

    protected virtual string[] BuildVerb => ["build"];

    public string AssemblyOf(string sample) => $"{Folder}/{sample}/bin/Debug/net11.0/{sample}.dll";

    public virtual async ValueTask InitializeAsync()
    {
        WriteSolution("pack", projects.Select(project => $"{Root}/src/{project}/{project}.csproj"));
        await DotnetAsync(
            "pack", $"{Folder}/pack.slnx", "--no-build", "-c", "Release", "-o", $"{Folder}/feed",
            "-nodeReuse:false", "-m:1", $"-p:NuspecOutputPath={Folder}/nuspec/");

        var samples = $"{Root}/docs/samples/{name}";
        foreach (var file in Directory.GetFiles(samples, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(Folder, Path.GetRelativePath(samples, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.WriteAllText(copy, Regex.Replace(
                File.ReadAllText(file), @"<ProjectReference Include=""[^""]*/([\w.]+)\.csproj""",
                @"<PackageReference Include=""Trefoil.$1"" Version=""*"""));
        }

        // Other packages come from the machine's cache, where the build has put them, and ours stay out of it.
        var cache = (await DotnetAsync("nuget", "locals", "global-packages", "--list")).Split(": ")[1].Trim();
        File.WriteAllText($"{Folder}/Directory.Build.props", $"""
            <Project><PropertyGroup>
              <TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>
              <RestoreSources>{Folder}/feed</RestoreSources><RestorePackagesPath>{Folder}/cache</RestorePackagesPath>
              <RestoreFallbackFolders>{cache}</RestoreFallbackFolders><NuGetAudit>false</NuGetAudit>
              <UseAppHost>false</UseAppHost><RunAnalyzers>false</RunAnalyzers>
            </PropertyGroup></Project>
            """);
        WriteSolution("samples", Directory.GetFiles(Folder, "*.csproj", SearchOption.AllDirectories));
        await DotnetAsync([.. BuildVerb, $"{Folder}/samples.slnx", "-nodeReuse:false", "-m:1"]);
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    private static async Task<string> DotnetAsync(params string[] arguments) =>
        (await Tool.RunLongAsync("dotnet", arguments)).Ok().Output;

    private void WriteSolution(string file, IEnumerable<string> paths) => File.WriteAllText(
        $"{Folder}/{file}.slnx",
        $"<Solution>{string.Concat(paths.Select(path => $"<Project Path=\"{path}\" />"))}</Solution>");
}
