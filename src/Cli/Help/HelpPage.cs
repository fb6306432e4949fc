using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Help;

/// <summary>A verb of the top level. It is built only when needed, which makes the start faster.</summary>
internal sealed record Verb(string Task, string Name, Func<Command> Build);

/// <summary>An option that only <c>--help-all</c> shows.</summary>
internal sealed class AdvancedOption(string name) : Option<string?>(name);

/// <summary>Prints <c>--help</c>, or with <paramref name="showsAll"/> <c>--help-all</c>.</summary>
internal sealed class HelpPage(IReadOnlyList<Verb> verbs, bool showsAll) : SynchronousCommandLineAction
{
    /// <summary>The same text on every terminal and in a pipe.</summary>
    private const int Width = 120;

    public override bool ClearsParseErrors => true;

    /// <summary>Command lines without the program's name. A verb shows the first three that begin with it.</summary>
    public static string[] Examples()
    {
        using var text = new StreamReader(typeof(HelpPage).Assembly.GetManifestResourceStream("examples.txt")!);
        return text.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }

    /// <summary><c>trefoil</c> and the verbs that lead to a command.</summary>
    public static string PathOf(Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{PathOf(parent)} {command.Name}" : "trefoil";

    public override int Invoke(ParseResult parseResult)
    {
        var (command, output) = (parseResult.CommandResult.Command, parseResult.InvocationConfiguration.Output);
        if (command is RootCommand)
        {
            WriteOverview(command, output);
            return ExitCodes.Ok;
        }

        var hidden = showsAll ? [] : command.Options.OfType<AdvancedOption>().ToList();
        hidden.ForEach(option => option.Hidden = true);
        new HelpAction { MaxWidth = Width }.Invoke(parseResult);
        var examples = Examples().Select(line => $"trefoil {line}")
            .Where(line => $"{line} ".StartsWith($"{PathOf(command)} ", StringComparison.Ordinal)).Take(3).ToList();
        output.WriteLine(examples.Count == 1 ? "Example:" : "Examples:");
        examples.ForEach(line => output.WriteLine($"  {line}"));
        if (hidden.Count > 0)
        {
            output.WriteLine($"\nFor {hidden.Count} more options, see `{PathOf(command)} --help-all`.");
        }

        return ExitCodes.Ok;
    }

    private void WriteOverview(Command root, TextWriter output)
    {
        output.WriteLine($"{root.Description}\n\nUsage: trefoil VERB [options], or trefoil --version");
        foreach (var task in verbs.GroupBy(verb => verb.Task))
        {
            output.WriteLine($"\n{task.Key}:");
            foreach (var verb in task)
            {
                WriteVerb(root.Subcommands.Single(command => command.Name == verb.Name), depth: 1);
            }
        }

        output.WriteLine("\nTo begin, run `trefoil demo`. `trefoil VERB --help` shows a verb's options and examples"
            + (showsAll ? "." : ",\nand `trefoil --help-all` lists all verbs."));

        void WriteVerb(Command command, int depth)
        {
            var name = (new string(' ', 2 * depth) + command.Name).PadRight(showsAll ? 18 : 12);
            output.WriteLine($"{name}  {command.Description!.Split(". ")[0].TrimEnd('.')}");
            command.Subcommands.Where(_ => showsAll).ToList().ForEach(child => WriteVerb(child, depth + 1));
        }
    }
}
