using System.Globalization;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Reads a reply to INFO or CLUSTER INFO.</summary>
internal static class InfoFields
{
    public static Dictionary<string, string> Read(string? text)
    {
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in (text ?? "").Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.IndexOf(':', StringComparison.Ordinal) is var colon and > 0)
            {
                fields[line[..colon]] = line[(colon + 1)..];
            }
        }

        return fields;
    }

    /// <summary>One field of a reply; empty if it is missing.</summary>
    public static string Field(this RespReply info, string name) => Read(info.Text).GetValueOrDefault(name, "");

    /// <summary>0 if the field is missing, or is not a whole number.</summary>
    public static long Number(this IReadOnlyDictionary<string, string> fields, string name) =>
        long.TryParse(fields.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
}
