using System.Diagnostics;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>Writes the programs that a test runs.</summary>
internal static class Executables
{
    /// <summary>A child writes it. One that another test is just starting would inherit an open file, and keep it busy.</summary>
    public static void Install(string path, string text)
    {
        using var install = Process.Start(
            new ProcessStartInfo("install", ["-m", "700", "/dev/stdin", path]) { RedirectStandardInput = true })!;
        install.StandardInput.Write(text);
        install.StandardInput.Close();
        install.WaitForExit();
        Assert.Equal(0, install.ExitCode);
    }
}
