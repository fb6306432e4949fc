using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text;
using Trefoil.Backup.Models;
using Trefoil.Cli.Output;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.Cli.Backup;

/// <summary>The options of <c>backup restore --merge</c>.</summary>
internal sealed class MergeOptions
{
    private readonly Option<bool> _merge = new("--merge")
    {
        Description = "Bring one selection back into a cluster that serves. What the cluster has now wins.",
    };

    private readonly Option<string> _database = Name("--db", "With --merge: this database of time series.");
    private readonly Option<string> _measurement = Name("--measurement", "With --db: only this measurement.");
    private readonly Option<string> _into = Name("--into-db", "With --db: write to this database instead.");

    private readonly Option<int?> _keys = ParsedOption.Of<int?>(
        "--keys-db", "N", "With --merge: this numbered database of keys.",
        $"a whole number from 0 to {Tables.Databases - 1}",
        text => byte.TryParse(text, CultureInfo.InvariantCulture, out var n) && n < Tables.Databases ? n : null);

    private readonly Option<string> _match = new("--match")
    {
        Description = "With --keys-db: only the keys that match this pattern, as in SCAN.",
        HelpName = "PATTERN",
    };

    private readonly Option<bool> _overwrite = new("--overwrite")
    {
        Description = "With --keys-db: replace the keys that the cluster has with other values.",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "With --merge: print what would return, and change nothing.",
    };

    /// <summary>Adds the options to the verb.</summary>
    /// <param name="command">The verb.</param>
    /// <param name="times">A merge needs one of these.</param>
    /// <param name="excluded">A merge takes none of these.</param>
    public MergeOptions(Command command, Option[] times, Option[] excluded)
    {
        foreach (var option in (Option[])[_merge, _database, _measurement, _into, _keys, _match, _overwrite, _dryRun])
        {
            command.Options.Add(option);
        }

        command.Validators.Add(result =>
        {
            if (ProblemOf(result, times, excluded) is { } problem)
            {
                result.AddError($"backup restore: {problem}.");
            }
        });
    }

    /// <summary>The options that name a selection on a command line.</summary>
    public static string[] WordsOf(Selection selection) => selection switch
    {
        KeySelection keys => ["--keys-db", $"{keys.Database}"],
        PointSelection(var database, null) => ["--db", database],
        PointSelection(var database, var measurement) => ["--db", database, "--measurement", measurement!],
        _ => throw new ArgumentOutOfRangeException(nameof(selection)),
    };

    public bool IsDryRun(ParseResult parsed) => parsed.GetValue(_dryRun);

    /// <summary>Null without <c>--merge</c>.</summary>
    public Selection? SelectionOf(ParseResult parsed)
    {
        if (parsed.GetValue(_database) is { } database)
        {
            return new PointSelection(database, parsed.GetValue(_measurement)) { Into = parsed.GetValue(_into) };
        }

        var pattern = parsed.GetValue(_match) is { } text ? Encoding.UTF8.GetBytes(text) : null;
        return parsed.GetValue(_keys) is not { } number ? null : new KeySelection(number)
        {
            Matches = pattern is null ? null : key => GlobPattern.IsMatch(pattern, key),
            Overwrites = parsed.GetValue(_overwrite),
        };
    }

    private static Option<string> Name(string name, string description) =>
        ParsedOption.Of(name, "NAME", description, "a name", text => text.Length > 0 ? text : null!);

    private string? ProblemOf(CommandResult result, Option[] times, Option[] excluded)
    {
        (Option Option, Option Needed)[] needs =
        [
            (_database, _merge), (_keys, _merge), (_dryRun, _merge), (_measurement, _database), (_into, _database),
            (_match, _keys), (_overwrite, _keys),
        ];
        if (needs.FirstOrDefault(need => Has(need.Option) && !Has(need.Needed)) is ({ } option, var needed))
        {
            return $"{option.Name} needs {needed.Name}";
        }

        return !Has(_merge) ? null
            : Array.Find(excluded, Has) is { } other ? $"--merge cannot be combined with {other.Name}"
            : Has(_database) == Has(_keys) ? "--merge needs either --db or --keys-db"
            : !Array.Exists(times, Has) ? "--merge needs --until. 'trefoil backup log' shows the time of each mistake"
            : null;

        bool Has(Option option) => result.GetResult(option) is { Implicit: false };
    }
}
