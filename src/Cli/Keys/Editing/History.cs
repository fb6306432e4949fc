using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Security;

namespace Trefoil.Cli.Keys.Editing;

/// <summary>Input history, in a file that only its owner can read. Lines with secrets are never kept.</summary>
internal sealed class History
{
    public const string Variable = "TREFOILCLI_HISTFILE";
    public const int MostLines = 1000;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private static readonly string[] SecretSettings = ["pass", "auth", "secret", "token", "masteruser"];

    private readonly List<string> _lines = [];
    private readonly Action<string> _warn;
    private string _path;

    /// <param name="path">The file; empty or /dev/null for none.</param>
    /// <param name="warn">Called once if the file cannot be used.</param>
    public History(string path, Action<string> warn)
    {
        (_path, _warn) = (path.StartsWith("/dev/", StringComparison.Ordinal) ? "" : path, warn);
        WithFile(() =>
        {
            var all = File.Exists(_path) ? File.ReadAllLines(_path) : [];
            _lines.AddRange(all.TakeLast(MostLines));
            if (all.Length > 2 * MostLines)
            {
                PrivateFile.Write(_path, string.Concat(_lines.Select(line => line + "\n")));
            }
        });
    }

    public static string DefaultPath => Environment.GetEnvironmentVariable(Variable)
        ?? (Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) is { Length: > 0 } home
            ? Path.Combine(home, ".trefoil_history")
            : "");

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Skips a line that may hold a secret, begins with a space or repeats the last one.</summary>
    public void Add(string line)
    {
        if (line is "" or [' ', ..] || line == _lines.LastOrDefault() || MayHoldSecret(line))
        {
            return;
        }

        _lines.Add(line);
        WithFile(() =>
        {
            var options =
                new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = OwnerOnly;
                if (PrivateFile.IsExposed(_path))
                {
                    File.SetUnixFileMode(_path, OwnerOnly);
                }
            }

            using var file = new FileStream(_path, options);
            file.Write(Encoding.UTF8.GetBytes(line + "\n"));
        });
    }

    private static bool MayHoldSecret(string line)
    {
        // A line with unbalanced quotes can still contain a password.
        var words = CommandWords.Split(Encoding.UTF8.GetBytes(line)) is { } command
            ? command.Arguments.Select((_, index) => command.Word(index)).ToArray()
            : line.ToLowerInvariant().Split([' ', '"', '\''], StringSplitOptions.RemoveEmptyEntries);
        return words switch
        {
            ["auth", ..] or ["hello", _, _, ..] or ["acl", "setuser" or "dryrun", ..] => true,
            ["migrate", .. var rest] => rest.Any(word => word is "auth" or "auth2"),
            ["config", "set", .. var rest] => rest.Any(word => SecretSettings.Any(word.Contains)),
            _ => false,
        };
    }

    private void WithFile(Action work)
    {
        try
        {
            if (_path.Length > 0)
            {
                work();
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            _warn($"The history is not saved: {error.Message} Set {Variable} to another file.");
            _path = "";
        }
    }
}
