using Microsoft.AspNetCore.Http;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Http;

/// <summary>Reads the predicate of InfluxDB 2's deletion: <c>_measurement="m" AND tag!="value"</c>.</summary>
/// <remarks>It has InfluxQL's tokens, but no comments or keywords, and double quotes may enclose a value.</remarks>
internal sealed class DeletePredicate
{
    private readonly string _text;
    private readonly Lexer _lexer;
    private readonly List<Expression> _tags = [];
    private string? _measurement;

    private DeletePredicate(string text) => (_text, _lexer) = (text, new Lexer(text));

    /// <summary>The measurement is null for all. Throws <see cref="BadHttpRequestException"/>.</summary>
    public static (string? Measurement, List<Expression> Tags) Parse(string text)
    {
        var predicate = new DeletePredicate(text);
        for (var hasMore = !text.All(Lexer.IsSpace); hasMore; hasMore = predicate.TakeAnd())
        {
            predicate.TakeTerm();
        }

        return (predicate._measurement, predicate._tags);
    }

    private void TakeTerm()
    {
        var first = Next();
        var key = WordOf(first);
        var op = Next() switch
        {
            { Kind: TokenKind.Operator, Text: "=" } => Operator.Equal,
            { Kind: TokenKind.Operator, Text: "!=" } => Operator.NotEqual,
            var other => throw Invalid(other, "expected = or !="),
        };
        var value = WordOf(Next());
        switch (key)
        {
            case "_measurement" when op == Operator.Equal && _measurement is null:
                _measurement = value;
                break;
            case "_measurement":
                throw Invalid(first, "name one measurement with =, and send a request for each");
            case "_field" or "_value":
                throw Invalid(first, $"{key} is not supported, since points are deleted with all their fields");
            case var _ when key == "_time" || key.Equals("time", StringComparison.OrdinalIgnoreCase):
                throw Invalid(first, "give times as start and stop");
            default:
                _tags.Add(new Expression.Binary(op, new Expression.Reference(key), new Expression.Text(value)));
                break;
        }
    }

    private bool TakeAnd() => Next() switch
    {
        { Kind: TokenKind.End } => false,
        { Kind: TokenKind.Operator, Text: "AND" } => true,
        var other => throw Invalid(other, "expected AND; put values in quotes, and for OR send several requests"),
    };

    /// <summary>The text of the token that was read last.</summary>
    private string WordOf(Token token) => token.Kind switch
    {
        TokenKind.Identifier or TokenKind.Text => token.Text,
        TokenKind.Keyword or TokenKind.Integer or TokenKind.Number => _text[token.Start.._lexer.Position],
        _ => throw Invalid(token, "expected a name or a value, as in tag=\"value\""),
    };

    private Token Next() => _lexer.NextRaw() is { Kind: not TokenKind.Space } token ? token : _lexer.NextRaw();

    private static BadHttpRequestException Invalid(Token at, string why) =>
        new($"invalid predicate at char {at.Start + 1}: {why}");
}
