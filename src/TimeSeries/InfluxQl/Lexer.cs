using System.Collections.Frozen;
using System.Text;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Cuts a query's text into tokens. It can go back to any token, for what comes next decides what the last one was.</summary>
internal sealed class Lexer(string text)
{
    private static readonly FrozenSet<string> Keywords = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "ALL", "ALTER", "ANALYZE", "ANY", "AS", "ASC", "BEGIN", "BY", "CARDINALITY", "CREATE", "CONTINUOUS", "DATABASE", "DATABASES", "DEFAULT", "DELETE", "DESC",
        "DESTINATIONS", "DIAGNOSTICS", "DISTINCT", "DROP", "DURATION", "END", "EVERY", "EXACT", "EXPLAIN", "FIELD", "FOR", "FROM", "GRANT", "GRANTS", "GROUP", "GROUPS", "IN",
        "INF", "INSERT", "INTO", "KEY", "KEYS", "KILL", "LIMIT", "MEASUREMENT", "MEASUREMENTS", "NAME", "OFFSET", "ON", "ORDER", "PASSWORD", "POLICY", "POLICIES", "PRIVILEGES",
        "QUERIES", "QUERY", "READ", "REPLICATION", "RESAMPLE", "RETENTION", "REVOKE", "SELECT", "SERIES", "SET", "SHOW", "SHARD", "SHARDS", "SLIMIT", "SOFFSET", "STATS",
        "SUBSCRIPTION", "SUBSCRIPTIONS", "TAG", "TO", "TRUE", "FALSE", "USER", "USERS", "VALUES", "WHERE", "WITH", "WRITE");

    /// <summary>1 once a word or a space has ended with the text: InfluxDB then finds the end one character further on.</summary>
    private int _pastEnd;

    /// <summary>The next character; 0 at the end.</summary>
    public char Peek => At(Position);

    /// <summary>Characters read so far.</summary>
    public int Position { get; private set; }

    public static bool IsSpace(char c) => c is ' ' or '\t' or '\n' or '\r';

    /// <summary>Whether a name has to stand in quotes to be read as one.</summary>
    public static bool NeedsQuotes(string name) =>
        name.Length == 0 || char.IsAsciiDigit(name[0]) || !IsWord(name) || Keywords.Contains(name) || IsLogical(name);

    /// <summary>Gives the token again next time.</summary>
    public void Back(Token token) => Position = token.Start;

    /// <summary>Nothing but the end comes from here on.</summary>
    public void Stop() => Position = text.Length;

    /// <summary>Line and character of a place, from 1, as errors say it.</summary>
    public (int Line, int Character) Locate(int position)
    {
        var before = text.AsSpan(0, Math.Clamp(position, 0, text.Length));
        return (before.Count('\n') + 1, position - before.LastIndexOf('\n'));
    }

    /// <summary>Whether a pattern begins here. Whoever asks at the end has seen it.</summary>
    public bool BeginsPattern()
    {
        _pastEnd = Position == text.Length ? 1 : _pastEnd;
        return Peek == '/';
    }

    /// <summary>The next token that is neither space nor comment.</summary>
    public Token Next()
    {
        while (true)
        {
            var token = NextRaw();
            if (token.Kind is not (TokenKind.Space or TokenKind.Comment))
            {
                return token;
            }
        }
    }

    /// <summary>The next token, spaces and comments included.</summary>
    public Token NextRaw()
    {
        var start = Position;
        var c = Peek;
        if (start >= text.Length)
        {
            return new Token(TokenKind.End, "", text.Length + _pastEnd);
        }

        if (IsSpace(c))
        {
            return new Token(TokenKind.Space, TakeAll(IsSpace), start);
        }

        if (char.IsAsciiLetter(c) || c == '_')
        {
            return Word(start);
        }

        if (char.IsAsciiDigit(c) || (c == '.' && char.IsAsciiDigit(At(start + 1))))
        {
            return Number(start);
        }

        return c switch
        {
            '"' => Quoted(TokenKind.Identifier),
            '\'' => Quoted(TokenKind.Text),
            '$' => Parameter(start),
            '-' when At(start + 1) == '-' => Comment(start, text.IndexOf('\n', start), 1),
            '/' when At(start + 1) == '*' => Comment(start, text.IndexOf("*/", start + 2, StringComparison.Ordinal), 2),
            _ => Sign(start, c),
        };
    }

    /// <summary>The pattern between slashes that begins here.</summary>
    public Token Pattern()
    {
        var start = Position++;
        var pattern = new StringBuilder();
        while (Position < text.Length && Peek is not ('/' or '\n'))
        {
            Position += Peek == '\\' && At(Position + 1) == '/' ? 1 : 0;
            pattern.Append(text[Position++]);
        }

        if (Peek != '/')
        {
            return new Token(TokenKind.Bad, pattern.ToString(), start, IsQuoted: true);
        }

        Position++;
        return new Token(TokenKind.Pattern, pattern.ToString(), start, IsQuoted: true);
    }

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c == '_';

    private static bool IsWord(string name)
    {
        foreach (var character in name)
        {
            if (!IsNameCharacter(character))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsLogical(string word) => word.Equals("AND", StringComparison.OrdinalIgnoreCase) || word.Equals("OR", StringComparison.OrdinalIgnoreCase);

    private char At(int index) => index < text.Length ? text[index] : '\0';

    private string Take(Func<char, bool> belongs)
    {
        var start = Position;
        while (Position < text.Length && belongs(text[Position]))
        {
            Position++;
        }

        return text[start..Position];
    }

    private string TakeAll(Func<char, bool> belongs)
    {
        var taken = Take(belongs);
        _pastEnd = Position == text.Length ? 1 : _pastEnd;
        return taken;
    }

    private Token Word(int start)
    {
        var word = TakeAll(IsNameCharacter);
        return IsLogical(word) ? new Token(TokenKind.Operator, word.ToUpperInvariant(), start)
            : Keywords.Contains(word) ? new Token(TokenKind.Keyword, word.ToUpperInvariant(), start)
            : new Token(TokenKind.Identifier, word, start);
    }

    private Token Number(int start)
    {
        Take(char.IsAsciiDigit);
        if (Peek == '.')
        {
            Position++;
            Take(char.IsAsciiDigit);
            return new Token(TokenKind.Number, text[start..Position].TrimEnd('.'), start);
        }

        static bool IsUnit(char c) => char.IsAsciiLetter(c) || c == 'µ';
        if (!IsUnit(Peek))
        {
            return new Token(TokenKind.Integer, text[start..Position], start);
        }

        Take(c => IsUnit(c) || char.IsAsciiDigit(c));
        return new Token(TokenKind.Duration, text[start..Position], start);
    }

    private Token Parameter(int start)
    {
        Position++;
        var name = Peek == '"' ? Quoted(TokenKind.Identifier).Text : Take(IsNameCharacter);
        return new Token(TokenKind.Parameter, "$" + name, start);
    }

    private Token Quoted(TokenKind kind)
    {
        var start = Position;
        var quote = text[Position++];
        var value = new StringBuilder();
        while (Position < text.Length && Peek != '\n')
        {
            var c = text[Position++];
            if (c == quote)
            {
                return new Token(kind, value.ToString(), start, IsQuoted: true);
            }

            if (c != '\\')
            {
                value.Append(c);
                continue;
            }

            var escaped = Peek;
            if (escaped is not ('n' or '\\' or '"' or '\''))
            {
                return new Token(TokenKind.Bad, $"\\{escaped}", Position);
            }

            value.Append(escaped == 'n' ? '\n' : escaped);
            Position++;
        }

        return new Token(TokenKind.Bad, value.ToString(), start, IsQuoted: true);
    }

    private Token Comment(int start, int end, int endLength)
    {
        Position = end < 0 ? text.Length : end + endLength;
        return new Token(end < 0 && endLength > 1 ? TokenKind.Bad : TokenKind.Comment, "", start);
    }

    private Token Sign(int start, char c)
    {
        var next = At(start + 1);
        var (kind, sign) = (c, next) switch
        {
            ('=', '~') => (TokenKind.Operator, "=~"),
            ('!', '=') or ('<', '>') => (TokenKind.Operator, "!="),
            ('!', '~') => (TokenKind.Operator, "!~"),
            ('>', '=') => (TokenKind.Operator, ">="),
            ('<', '=') => (TokenKind.Operator, "<="),
            (':', ':') => (TokenKind.Punctuation, "::"),
            ('+' or '-' or '*' or '/' or '%' or '&' or '|' or '^' or '=' or '<' or '>', _) => (TokenKind.Operator, c.ToString()),
            ('(' or ')' or ',' or ';' or ':' or '.', _) => (TokenKind.Punctuation, c.ToString()),
            _ => (TokenKind.Bad, c.ToString()),
        };
        Position += sign.Length;
        return new Token(kind, sign, start);
    }
}
