namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Names and texts as a query writes them.</summary>
internal static class Quoting
{
    /// <summary>In double quotes where a bare word would mean something else.</summary>
    public static string Name(string name)
    {
        return Lexer.NeedsQuotes(name) ? Quoted(name) : name;
    }

    /// <summary>Always in double quotes, for another server, which may have further keywords.</summary>
    internal static string Quoted(string name) => $"\"{Escape(name, '"')}\"";

    /// <summary>In single quotes.</summary>
    public static string Text(string text)
    {
        return $"'{Escape(text, '\'')}'";
    }

    private static string Escape(string text, char quote) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal).Replace($"{quote}", $"\\{quote}", StringComparison.Ordinal);
}
