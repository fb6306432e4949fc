using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Primitives;

namespace Trefoil.Cli.Connections;

/// <summary>The parts of <c>redis://user:password@host:port/database</c>.</summary>
/// <remarks>A class, because a record would print the password. No message quotes the URL.</remarks>
internal sealed partial class RedisUrl
{
    public const string Form = "redis://[user:password@]host[:port][/database], or rediss://... for TLS";

    public required HostPort Node { get; init; }

    public required bool UsesTls { get; init; }

    public required string User { get; init; }

    public required string Password { get; init; }

    public required int? Database { get; init; }

    /// <summary>Also true for a mistyped URL, which must not be printed as a missing file.</summary>
    public static bool IsUrl(string text) => text.Contains("://", StringComparison.Ordinal)
        || (text.Split('@') is [var login, _, ..] && login.Contains(':', StringComparison.Ordinal)
            && !File.Exists(text));

    /// <summary>The text without what may be a login in a URL.</summary>
    public static string Redact(string text) => Login().Replace(text, "${scheme}***@");

    /// <summary>Null if it is not of the form. As in redis-cli, a login without a colon is a password.</summary>
    public static RedisUrl? Parse(string text)
    {
        var parts = Url().Match(text).Groups;
        var port = parts["port"].Success ? parts["port"].Value : "6379";
        return parts[0].Success && HostPort.TryParse($"{parts["host"].Value}:{port}", out var node) && node.Port > 0
            ? new()
            {
                Node = node,
                UsesTls = parts["tls"].Success,
                User = Uri.UnescapeDataString(parts["user"].Value),
                Password = Uri.UnescapeDataString(parts["password"].Value),
                Database = parts["db"].Success ? int.Parse(parts["db"].Value, CultureInfo.InvariantCulture) : null,
            }
            : null;
    }

    [GeneratedRegex(
        """
        ^(redis|valkey)(?<tls>s)?://(((?<user>[^:]*):)?(?<password>.*)@)?
        (?<host>\[[0-9a-f:.]+\]|[\w.-]+)(:(?<port>[0-9]{1,5}))?(/(?<db>[0-9]{1,9})?)?$
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.NonBacktracking)]
    private static partial Regex Url();

    [GeneratedRegex(@"(?<scheme>\w+:/+).*@", RegexOptions.NonBacktracking)]
    private static partial Regex Login();
}
