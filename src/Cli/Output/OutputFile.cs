namespace Trefoil.Cli.Output;

/// <summary>The file that an export writes.</summary>
internal static class OutputFile
{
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
