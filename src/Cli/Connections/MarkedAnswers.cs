using System.CommandLine;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Connections;

/// <summary>How verbs treat an answer that may miss acknowledged claims or points.</summary>
internal static class MarkedAnswers
{
    public static Option<bool> Quorum() =>
        new("--quorum") { Description = "Fail instead of warning if the answer may miss recent writes." };

    /// <summary>Prints the first warning that it is told, since all pages of an answer have the same.</summary>
    public static Action<string> WarnOnce(TextWriter errors)
    {
        var hasWarned = false;
        return warning =>
        {
            if (!Interlocked.Exchange(ref hasWarned, true))
            {
                errors.WriteLine($"trefoil: warning: {Screen.Safe(warning)}");
            }
        };
    }
}
