using System.Text.Json;

namespace Trefoil.Cluster.Deploy;

/// <summary>What the Dockerfile gives a container.</summary>
internal static class Image
{
    private const string File = "docker/Dockerfile";

    public static string[] Environment => DeployFiles.Values(File, "ENV ");

    public static string WorkingDirectory => DeployFiles.Values(File, "WORKDIR ")[^1];

    /// <summary>The words of the final stage, which include the packages that it installs.</summary>
    public static string[] FinalStage =>
        System.IO.File.ReadAllText(DeployFiles.PathOf(File)).Split("\nFROM ")[^1].Split(' ', '\n');

    public static string[] EntryPoint => ExecForm("ENTRYPOINT ");

    public static string[] Command => ExecForm("CMD ");

    public static string[] HealthCheck => ExecForm("HEALTHCHECK ");

    /// <summary>Throws for the shell form, under which signals would not reach the server.</summary>
    private static string[] ExecForm(string instruction)
    {
        var line = DeployFiles.Values(File, instruction).Single();
        return JsonSerializer.Deserialize<string[]>(line[line.IndexOf('[', StringComparison.Ordinal)..])!;
    }
}
