using System.Collections;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Trefoil.Cli.Processes;

/// <summary>Gives the native executable's garbage collector the settings that .NET's usual runtime would read.</summary>
/// <remarks>The native runtime silently ignores a number that begins with <c>0x</c>, and the older prefix
/// <c>COMPlus_</c>. A node would then run without the heap limit that it was given.</remarks>
internal static partial class GcVariables
{
    private const string Prefix = "DOTNET_GC";
    private const string OlderPrefix = "COMPlus_GC";

    /// <summary>If a variable was ignored, rewrites it and starts this program again in the same process.</summary>
    /// <returns>What went wrong; null if nothing had to be done.</returns>
    public static string? Apply(string[] arguments)
    {
        if (RuntimeFeature.IsDynamicCodeSupported || !OperatingSystem.IsLinux())
        {
            return null;
        }

        var rewritten = Rewrite(Environment.GetEnvironmentVariables());
        if (rewritten.Count == 0)
        {
            return null;
        }

        if (rewritten.All(variable => SetEnv(variable.Key, variable.Value, overwrite: 1) == 0))
        {
            _ = ExecV(Environment.ProcessPath!, [Environment.ProcessPath, .. arguments, null]);
        }

        var wanted = string.Join(' ', rewritten.Select(variable => $"{variable.Key}={variable.Value}"));
        return $"cannot apply the garbage collector's settings ({Marshal.GetLastPInvokeErrorMessage()}): set {wanted}";
    }

    /// <summary>The variables to set so that the native runtime reads them all.</summary>
    internal static Dictionary<string, string> Rewrite(IDictionary environment)
    {
        Dictionary<string, string> rewritten = [];
        foreach (string given in environment.Keys)
        {
            var isOlder = given.StartsWith(OlderPrefix, StringComparison.Ordinal);
            var name = isOlder ? Prefix + given[OlderPrefix.Length..] : given;
            var isOverridden = isOlder && environment.Contains(name);
            if (isOverridden || !name.StartsWith(Prefix, StringComparison.Ordinal))
            {
                continue;
            }

            var value = (string)environment[given]!;
            var hasHexPrefix = value.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
            if (isOlder || hasHexPrefix)
            {
                rewritten[name] = hasHexPrefix ? value[2..] : value;
            }
        }

        return rewritten;
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int SetEnv(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int ExecV(string path, string?[] arguments);
}
