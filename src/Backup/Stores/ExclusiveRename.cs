using System.Runtime.InteropServices;

namespace Trefoil.Backup.Stores;

/// <summary>Gives a file a name that is not taken, so that of two racing processes only one succeeds.</summary>
/// <remarks>On Unix, <see cref="File.Move(string, string)"/> looks and then renames; link(2) is one step.</remarks>
internal static partial class ExclusiveRename
{
    private const int Exists = 17;

    /// <summary>False if <paramref name="to"/> exists. The caller deletes <paramref name="from"/> in either case.</summary>
    public static bool Try(string from, string to)
    {
        if (!OperatingSystem.IsWindows())
        {
            if (Link(from, to) == 0)
            {
                return true;
            }

            if (Marshal.GetLastPInvokeError() == Exists)
            {
                return false;
            }
        }

        // Windows, a file system without hard links, or an error that the move will meet too and report.
        try
        {
            File.Move(from, to);
            return true;
        }
        catch (IOException) when (File.Exists(to))
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string from, string to);
}
