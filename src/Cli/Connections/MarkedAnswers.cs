using System.Collections.Concurrent;
using System.CommandLine;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Connections;

/// <summary>How verbs treat an answer that may miss acknowledged claims or points.</summary>
internal static class MarkedAnswers
{
    public static Option<bool> Quorum() =>
        new("--quorum") { Description = "Fail instead of warning if the answer may miss recent writes." };

    /// <summary>Prints each warning once, since all pages of an answer have the same.</summary>
    public static Action<string> WarnOnce(TextWriter errors)
    {
        var shown = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        return warning =>
        {
            if (shown.TryAdd(warning, true))
            {
                errors.WriteLine($"trefoil: warning: {Screen.Safe(warning)}");
            }
        };
    }
}
