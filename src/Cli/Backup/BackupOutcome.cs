using System.CommandLine;
using System.Text.Json;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>The final output of a verb. <paramref name="Text"/> is whole lines, safe for a terminal.
/// <paramref name="Fields"/> writes the JSON fields, or is null if nothing is printed. <paramref name="Failure"/> is
/// null on success.</summary>
internal sealed record BackupOutcome(string Text, Action<Utf8JsonWriter>? Fields, CliFailure? Failure = null)
{
    public static BackupOutcome Of(CliFailure failure) => new("", null, failure);

    /// <summary>Prints the text or the JSON, and returns <see cref="Failure"/>.</summary>
    public async Task<CliFailure?> PrintAsync(ParseResult parsed)
    {
        await parsed.InvocationConfiguration.Output.WriteAsync(
            parsed.WantsJson() && Fields is { } fields ? JsonText.Object(fields) + "\n" : Text);
        return Failure;
    }
}
