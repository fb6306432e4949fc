using System.Text.Json;
using Trefoil.Assertions.Lenses;
using Trefoil.Claims;

namespace Trefoil.Cli.Mcp;

/// <summary>Arguments of tools that are points in time.</summary>
internal static class ToolTime
{
    public static ToolParameter Parameter(string name, string meaning) =>
        new(name, $"{meaning} A date such as 2024-05-01, or 2024-05-01T12:00:00Z.");

    /// <summary>Unix milliseconds; null if the argument is missing. A bare number is refused, since it may be a year.</summary>
    public static long? Read(JsonElement given, string name)
    {
        if (given.Text(name) is not { } text)
        {
            return null;
        }

        return !long.TryParse(text, out _) && InstantText.Read(name, text, out var ms) is null ? ms : throw new ArgumentException(
            $"{name} must be a date such as 2024-05-01 or 2024-05-01T12:00:00Z, not '{ResultJson.Cut(text, 50)}'");
    }
}
