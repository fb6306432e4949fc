using System.CommandLine;
using Trefoil.Cli.Output;
using Trefoil.Security;
using Trefoil.Simulator;
using Trefoil.Simulator.Scenarios;

namespace Trefoil.Cli.Simulate;

/// <summary>Resolves <c>--scenario</c> and lists the available scenarios.</summary>
internal static class ScenarioOption
{
    /// <summary>Finds an embedded scenario by name or a file by path. Returns null on failure.</summary>
    public static Scenario? Find(string name, out CliFailure? failure)
    {
        failure = null;
        if (ScenarioCatalog.Find(name) is { } known)
        {
            return known;
        }

        if (!File.Exists(name))
        {
            failure = CliFailure.Usage($"sim: '{name}' is neither a file nor a scenario. Scenarios: {string.Join(", ", ScenarioCatalog.Names)}.");
            return null;
        }

        try
        {
            switch (ScenarioReader.Read(TextFile.ReadAllText(name), name))
            {
                case ScenarioResult.Read read:
                    return read.Scenario;
                case ScenarioResult.Refused refused:
                    failure = CliFailure.Usage(string.Join("\ntrefoil: ", refused.Errors));
                    return null;
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            failure = CliFailure.Usage($"sim: {name} cannot be read: {error.Message}");
        }

        return null;
    }

    /// <summary>Builds <c>trefoil sim scenarios</c>.</summary>
    public static Command BuildList()
    {
        var command = new Command("scenarios", "List the built-in scenarios.");
        command.Does((parsed, _) =>
        {
            var rows = ScenarioCatalog.Names.Select(name => (IReadOnlyList<string>)[name, ScenarioCatalog.Find(name)!.About]).ToList();
            parsed.InvocationConfiguration.Output.Write(TextTable.Format(["scenario", "about"], rows));
            return Task.FromResult<CliFailure?>(null);
        });
        return command;
    }
}
