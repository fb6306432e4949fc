namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>What came of reading a query's text.</summary>
internal abstract record ParsedQuery
{
    private ParsedQuery()
    {
    }

    /// <summary>Its statements, in order; none if there is nothing but space and semicolons.</summary>
    public sealed record Parsed(IReadOnlyList<Statement> Statements) : ParsedQuery;

    /// <summary>It is no InfluxQL; the text says what was found where, in InfluxDB's words.</summary>
    public sealed record Failed(string Error) : ParsedQuery;

    /// <summary>Reads statements that are separated by semicolons.</summary>
    /// <param name="text">InfluxQL.</param>
    /// <param name="parameters">What stands for <c>$name</c>: strings, doubles, longs, booleans; null if there are none.</param>
    public static ParsedQuery Parse(string text, IReadOnlyDictionary<string, object>? parameters = null)
    {
        return text.Length > Parser.MaxLength
            ? new Failed($"the query is longer than {Parser.MaxLength} characters")
            : new Parser(text, parameters).Run();
    }
}
