using System.Text;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>What <c>backup log</c> prints. The JSON fields are a contract with scripts.</summary>
/// <param name="repository">The options with which an undoing command opens the repository.</param>
internal sealed class LogOutcome(string[] repository)
{
    public BackupOutcome Of(LogResult log) => new(
        string.Concat(log.Acts.Select(Text))
        + string.Concat(log.Gaps.Select(gap => $"acts may be missing: {Screen.Safe(gap)}\n"))
        + $"{(log.Acts.Count == 0 ? "no destructive acts" : "listed")} from {UnixTime.Text(log.FromMs)} "
        + $"through {UnixTime.Text(log.ToMs)}\n",
        json =>
        {
            json.Time("from", log.FromMs);
            json.Time("through", log.ToMs);
            json.Objects("acts", log.Acts, logged =>
            {
                json.Time("time", logged.Act.AtMs);
                json.WriteString("model", logged.Model);
                json.WriteString("act", logged.Act.Text);
                json.Strings("undo", Commands(logged));
                json.WriteString("obstacle", logged.Obstacle);
            });
            json.Strings("gaps", log.Gaps);
            json.Strings("problems", log.Problems);
        },
        RepositoryOutcomes.FailureOf(log.Problems));

    /// <summary>One word of a POSIX shell. What a terminal would not show as it is goes in escapes.</summary>
    internal static string Quoted(string word)
    {
        if (word.Length > 0 && word.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or '/' or ':'))
        {
            return word;
        }

        return Screen.Safe(word) == word ? $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"
            : $"$'{string.Concat(Encoding.UTF8.GetBytes(word).Select(next => $@"\x{next:x2}"))}'";
    }

    private static string Line(string[] words) => string.Join(' ', words.Select(Quoted));

    private string Text(LoggedAct logged) => $"{UnixTime.Text(logged.Act.AtMs)}  {Screen.Safe(logged.Act.Text)}\n"
        + string.Concat(Commands(logged).Select(command => $"    {command}\n"))
        + (logged.Obstacle is { } obstacle ? $"    # no undo: {obstacle}\n" : "");

    private IEnumerable<string> Commands(LoggedAct logged)
    {
        var (act, until) = (logged.Act, UnixTime.Text(logged.Act.AtMs));
        string[] merge = ["trefoil", "backup", "restore", .. repository, "--merge", "--until", until];
        var merges = act.Undo.Select(selection => Line([.. merge, .. MergeOptions.WordsOf(selection)]));
        return logged.Obstacle is not null ? []
            : act.FirstStatement is { } statement ? merges.Prepend(Line(["trefoil", "ts", "query", statement]))
            : merges;
    }
}
