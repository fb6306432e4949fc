using Microsoft.Win32.SafeHandles;

namespace Trefoil.Storage.Files;

/// <summary>Keeps other users of the machine out of directories and files, whatever the umask.</summary>
/// <remarks>A mode that cannot be changed stays: another user owns the entry, or the file system has no modes. On
/// Windows, entries inherit the rights of their parent.</remarks>
internal static class OwnerOnly
{
    private const UnixFileMode ForFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode ForDirectory = ForFile | UnixFileMode.UserExecute;

    /// <summary>Creates a private directory if it is missing. Its parents, and one that exists, keep their modes.</summary>
    public static void Create(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, ForDirectory);

    /// <summary>Makes a directory that holds only our files private, and its subdirectories.</summary>
    /// <remarks>The subdirectories protect the data where the directory itself stays open: in the root of a volume,
    /// the working directory, or a directory for all users.</remarks>
    public static void CloseWithChildren(string path)
    {
        Create(path);
        foreach (var directory in Directory.EnumerateDirectories(path).Prepend(path))
        {
            Close(Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory)));
        }
    }

    /// <summary>Makes an open file private.</summary>
    public static void Close(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        try
        {
            File.SetUnixFileMode(file, ForFile);
        }
        catch (Exception error) when (error is UnauthorizedAccessException or IOException)
        {
            // See the remarks.
        }
    }

    private static void Close(string directory)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        try
        {
            var mode = File.GetUnixFileMode(directory);
            var isShared = (mode & UnixFileMode.StickyBit) != 0 || directory == Environment.CurrentDirectory;
            if (!isShared)
            {
                File.SetUnixFileMode(directory, ForDirectory | (mode & UnixFileMode.SetGroup));
            }
        }
        catch (Exception error) when (error is UnauthorizedAccessException or IOException)
        {
            // See the remarks.
        }
    }
}
