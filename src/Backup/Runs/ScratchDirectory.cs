using Trefoil.Storage.Files;

namespace Trefoil.Backup.Runs;

/// <summary>A private directory for the temporary files of one restore.</summary>
internal sealed class ScratchDirectory : IDisposable
{
    private readonly string _path;

    /// <param name="parent">Null for the system's place.</param>
    public ScratchDirectory(string? parent)
    {
        _path = Path.Combine(parent ?? Path.GetTempPath(), $"trefoil-restore-{Path.GetRandomFileName()}");
        Empty();
    }

    /// <summary>Removes what is in it, and returns its path.</summary>
    public string Empty()
    {
        try
        {
            Dispose();
            OwnerOnly.Create(_path);
            return _path;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new BackupFailure($"Cannot make the directory {_path} for temporary files: {error.Message}", error);
        }
    }

    public void Dispose()
    {
        try
        {
            Directory.Delete(_path, recursive: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // It is not there, or is left behind; neither changes the outcome of the restore.
        }
    }
}
