using Microsoft.Win32.SafeHandles;
using Trefoil.Storage.Files;

namespace Trefoil.Cli.Output;

/// <summary>The file that an export writes.</summary>
internal static class OutputFile
{
    /// <summary>For bytes, whatever the locale. The console's own stream would hide that a pipe has closed.</summary>
    public static Stream OpenStdout()
    {
        KeepStdoutPrivate();
        var direct = OperatingSystem.IsWindows() || !Console.IsOutputRedirected
            ? null
            : new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);

        // A FileStream would not move the position in a file that the shell shares with later commands.
        return direct is { CanSeek: false } ? direct : Console.OpenStandardOutput();
    }

    /// <summary>Makes standard output private if it is an empty file, as a shell makes for <c>&gt; FILE</c>.</summary>
    public static void KeepStdoutPrivate()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        using var stdout = new SafeFileHandle(1, ownsHandle: false);
        try
        {
            if (RandomAccess.GetLength(stdout) == 0)
            {
                RandomAccess.SetLength(stdout, 0); // Only a regular file allows this, so /dev/null keeps its mode.
                OwnerOnly.Close(stdout);
            }
        }
        catch (Exception error) when (
            error is IOException or NotSupportedException or ArgumentException or UnauthorizedAccessException)
        {
            // It is a pipe, a terminal or a device.
        }
    }

    /// <summary>Why it cannot be written; null if it can.</summary>
    public static string? Problem(string path, bool replaces, string example) => path switch
    {
        _ when path is "" or "-" || Directory.Exists(path) =>
            $"'{path}' is not a file name. Name one, such as {example}.",
        _ when !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))) =>
            $"the directory of '{path}' does not exist.",
        _ when File.Exists(path) && !replaces => $"'{path}' exists. Pass --force to replace it.",
        _ => null,
    };
}
