using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Native;

/// <summary>Runs the unpacked archive in a mount namespace where .NET and the checkout are empty folders.</summary>
public abstract class IsolatedArchiveTest : IAsyncLifetime
{
    protected string Folder { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    protected string Isolated => Path.Combine(Folder, "trefoil");

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(Tool.IsNative, "TREFOIL_PROGRAM does not name the native executable");
        var probe = await Tool.RunAsync("unshare", "--map-root-user", "--mount", "true");
        Assert.SkipWhen(probe.ExitCode != 0, "mount namespaces are not permitted here: " + probe.Error.Trim());
        var dotnet = Path.GetFullPath("../../../..", typeof(object).Assembly.Location);
        Executables.Install(Isolated, $"""
            #!/bin/sh
            cd "{Folder}" && exec unshare --map-root-user --mount sh -ec '
                mount -t tmpfs none "{dotnet}"
                mount -t tmpfs none "{PackedSamples.Root}"
                exec "$0" "$@"' "{Tool.Trefoil}" "$@"
            """);
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }
}
