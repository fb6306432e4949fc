using System.CommandLine;
using Trefoil.Cli.Output;
using Trefoil.Node.Recovery;
using Trefoil.Security;

namespace Trefoil.Cli.Recover;

/// <summary><c>trefoil cluster recover</c>: recovers from the permanent loss of a majority of voters.</summary>
internal static class RecoverCommand
{
    private static readonly Option<bool> Unsafe = new("--unsafe")
    {
        Description = "Required: acknowledged writes and committed topology changes may be lost, and a majority that comes back would form a second cluster.",
    };

    private static readonly Option<string> DataDir = new("--data-dir") { Description = "A survivor's data directory. Its node must be down.", HelpName = "DIR", Required = true };

    private static readonly Option<string[]> Keep = new("--keep")
    {
        Description = "The id (40 digits) of another survivor that the new cluster keeps. Repeatable.",
        DefaultValueFactory = _ => [],
    };

    private static readonly Option<string?> WritePlan = new("--write-plan") { Description = "File to write the recovery plan to, for the other survivors.", HelpName = "FILE" };

    private static readonly Option<string?> Plan = new("--plan") { Description = "The first survivor's plan: this directory joins its new cluster.", HelpName = "FILE" };

    public static Command Build()
    {
        var recover = new Command("recover", "Form a new cluster from the survivors after the permanent loss of a majority.")
        {
            Unsafe, DataDir, Keep, WritePlan, Plan,
        };
        recover.Does(static async (parsed, cancellation) =>
        {
            var (kept, output, plan) = (parsed.GetValue(Keep)!, parsed.GetValue(WritePlan), parsed.GetValue(Plan));
            if (!parsed.GetValue(Unsafe))
            {
                return CliFailure.Usage(
                    "cluster recover: this loses acknowledged writes that the survivors lack. Pass --unsafe if the unreachable nodes will never return.");
            }

            if (plan is not null ? kept.Length > 0 || output is not null : kept.Length > 0 != output is not null)
            {
                return CliFailure.Usage("cluster recover: use --keep with --write-plan on the first survivor, and only --plan on the others.");
            }

            try
            {
                return await RunAsync(parsed.GetValue(DataDir)!, kept, output, plan, parsed.InvocationConfiguration.Output, cancellation);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                return CliFailure.Failed($"cluster recover: {error.Message}");
            }
        });
        return recover;
    }

    private static async Task<CliFailure?> RunAsync(
        string directory, string[] kept, string? writePlan, string? plan, TextWriter output, CancellationToken cancellation)
    {
        var (report, problem) = plan is null
            ? ClusterRecovery.Lead(directory, kept)
            : ClusterRecovery.Follow(directory, await File.ReadAllBytesAsync(plan, cancellation));
        if (report is null)
        {
            return CliFailure.Failed($"cluster recover: {problem}. Nothing was changed.");
        }

        if (writePlan is not null)
        {
            PrivateFile.Write(writePlan, file => file.Write(report.Plan));
        }

        output.WriteLine($"'{directory}' is now in cluster {report.Cluster}, whose members are:");
        foreach (var member in report.Members)
        {
            output.WriteLine($"  {member}");
        }

        if (report.Losses.Count > 0)
        {
            output.WriteLine("Lost, or perhaps lost:");
            foreach (var loss in report.Losses)
            {
                output.WriteLine($"  {loss}");
            }
        }

        output.WriteLine(writePlan is null
            ? "Start it as before."
            : $"On each other member: trefoil cluster recover --unsafe --data-dir DIR --plan {writePlan}. Then start them all as before.");
        return null;
    }
}
