namespace Trefoil.Storage.Files;

/// <summary>Reads a path as people type it, also where no shell has expanded it: in a file, a variable or after =.</summary>
internal static class TypedPath
{
    /// <summary>Puts the home directory in place of a leading ~, unless the path exists as it is written.</summary>
    /// <remarks>Releases before 0.4.0 made a directory of that name, and kept their data in it.</remarks>
    public static string Expand(string text)
    {
        var isInHome = text is "~" or ['~', '/', ..] || (OperatingSystem.IsWindows() && text is ['~', '\\', ..]);
        var home = isInHome && !Path.Exists(text)
            ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify)
            : "";
        return home.Length == 0 ? text : Path.Join(home, text.AsSpan(Math.Min(2, text.Length)));
    }

    /// <summary>Why a text can name no file or directory; null if it can.</summary>
    public static string? Problem(string text) =>
        text.Length == 0 ? "the path is empty" : text.Contains('\0', StringComparison.Ordinal) ? "the path has a zero byte" : null;
}
