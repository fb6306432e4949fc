using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>What a verb prints at its end, in both forms, and why it failed if it did.</summary>
/// <param name="Text">Whole lines, safe for a terminal.</param>
/// <param name="Fields">Writes the fields of its JSON object; null if it prints nothing.</param>
/// <param name="Failure">Null for success.</param>
internal sealed record BackupOutcome(string Text, Action<Utf8JsonWriter>? Fields, CliFailure? Failure = null)
{
    public static BackupOutcome Of(CliFailure failure) => new("", null, failure);
}
