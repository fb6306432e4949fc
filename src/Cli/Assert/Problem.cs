using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>An error response from a node (RFC 9457). <paramref name="Code"/> is stable, for programs.
/// <paramref name="Field"/> is the field at fault, or empty for the whole request.</summary>
internal sealed record Problem(string Code, string Field, string Detail)
{
    /// <summary>Parses a problem; null if the JSON is not one.</summary>
    public static Problem? Read(ReadOnlyMemory<byte> json) => Of(Members.Parse(json.Span));

    /// <summary>Reads a problem from an object; null if it is not one.</summary>
    public static Problem? Of(JsonElement json) =>
        json.Said("code") is { Length: > 0 } code ? new Problem(Screen.Safe(code), Screen.Safe(json.Said("field")), Screen.Safe(json.Said("detail"))) : null;

    public override string ToString() => Field.Length == 0 ? $"{Code}: {Detail}." : $"{Code} ({Field}): {Detail}.";
}
