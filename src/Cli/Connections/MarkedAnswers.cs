using System.Collections.Concurrent;
using System.CommandLine;
using Trefoil.Cli.Output;
using Trefoil.Http;

namespace Trefoil.Cli.Connections;

/// <summary>How one verb treats an answer that may miss acknowledged claims or points.</summary>
internal sealed class MarkedAnswers
{
    private readonly Option<bool> _stale =
        new("--stale") { Description = "Warn instead of failing if the answer may miss recent writes." };

    private readonly Option<bool> _quorum =
        new("--quorum") { Description = "Fail on such an answer even if the node has stale_reads." };

    public MarkedAnswers() => _stale.Validators.Add(result =>
    {
        if (result.GetValueOrDefault<bool>() && result.GetValue(_quorum))
        {
            result.AddError("use --stale or --quorum, not both.");
        }
    });

    public Symbol[] Symbols => [_stale, _quorum];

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

    public ReadRule RuleOf(ParseResult parsed) =>
        IncompleteAnswer.RuleOf(parsed.GetValue(_quorum), parsed.GetValue(_stale));
}
