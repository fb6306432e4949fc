using System.Runtime.InteropServices;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deploy;

/// <summary>Builds and runs docs/samples/Aspire, which restores Aspire's orchestrator and dashboard.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
public sealed class AspireTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_sample_gives_its_client_a_node_that_keeps_its_data()
    {
        var project = DeployFiles.PathOf("../docs/samples/Aspire/AppHost");
        (await Tool.RunLongAsync(
            "dotnet", "build", project, "-c", "Release", "-p:RunAnalyzers=false", "--verbosity", "quiet", "--disable-build-servers")).Ok();
        var dotnet = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());

        foreach (var run in new[] { 1, 2 })
        {
            var port = Ports.Take();

            // With only dotnet on PATH, Aspire finds no container engine to ask.
            using var host = Tool.Start(
                "env", "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", "DOTNET_CLI_TELEMETRY_OPTOUT=1",
                "ASPIRE_VERSION_CHECK_DISABLED=true", $"PATH={dotnet}",
                "ASPIRE_ALLOW_UNSECURED_TRANSPORT=true", $"ASPNETCORE_URLS=http://127.0.0.1:{Ports.Take()}",
                $"ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://127.0.0.1:{Ports.Take()}",
                DeployFiles.PathOf("../artifacts/bin/AppHost/release/Trefoil.AppHost"),
                "--program", Tool.Trefoil, "--data", _directory, "--port", $"{port}", "--Parameters:db-password", "s3cret");
            var output = host.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            try
            {
                await Eventually.Equals(
                    "the counter", $"{run}",
                    async () => (await Tool.RedisCliAsync(port, "-a", "s3cret", "get", "runs")).Output.Trim(),
                    DeployedServer.Deadline);
                await Tool.SignalAsync(host.Id, "-TERM");
                await output.WaitAsync(DeployedServer.Deadline, TestContext.Current.CancellationToken);
            }
            finally
            {
                host.Kill(entireProcessTree: true);
            }
        }
    }
}
