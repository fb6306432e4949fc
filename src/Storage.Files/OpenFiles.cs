namespace Trefoil.Storage.Files;

/// <summary>
/// On Windows a file that another program has open, such as a virus scanner, cannot be replaced or deleted.
/// </summary>
internal static class OpenFiles
{
    private const int SharingViolation = unchecked((int)0x80070020);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Runs a change of a name, on Windows for up to a second.</summary>
    /// <exception cref="IOException">It failed, also if access was denied.</exception>
    public static void Outwait(Action change) => Outwait(change, attempts: OperatingSystem.IsWindows() ? 50 : 1);

    /// <inheritdoc cref="Outwait(Action)"/>
    public static void Outwait(Action change, int attempts)
    {
        while (true)
        {
            try
            {
                change();
                return;
            }
            catch (Exception error)
                when (error is UnauthorizedAccessException or IOException { HResult: SharingViolation })
            {
                if (--attempts == 0)
                {
                    throw new IOException(error.Message, error);
                }

#pragma warning disable RS0030 // Nothing signals that another program has closed a file.
                Thread.Sleep(Pause);
#pragma warning restore RS0030
            }
        }
    }
}
