using System.Globalization;
using Trefoil.TimeSeries.Patterns;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Reads InfluxQL by recursive descent; this part knows words and statements' first words.</summary>
/// <remarks>
/// Malformed text is a value, never an exception: the first error stands, and from then on the lexer gives nothing but the end. So every method returns
/// soon, and what it returns is thrown away.
/// </remarks>
internal sealed partial class Parser(string text, IReadOnlyDictionary<string, object>? parameters)
{
    /// <summary>The longest text, in characters.</summary>
    public const int MaxLength = 1 << 20;

    /// <summary>How deep parentheses, calls and subqueries may be nested: each level costs stack.</summary>
    private const int MaxDepth = 200;

    /// <summary>Characters of bound parameters, counted each time one is used.</summary>
    private const int MaxBoundLength = 4 << 20;

    private readonly Lexer _lexer = new(text);
    private readonly PatternCompiler _patterns = new();
    private string? _error;
    private int _depth;
    private long _boundLength;
    private bool _hasPassword;

    /// <summary>The text is a stored deletion. Those of release 0.1.0 have patterns in .NET's syntax.</summary>
    public bool AllowsDotNetPatterns { get; init; }

    public ParsedQuery Run()
    {
        var statements = new List<Statement>();
        var separated = true;
        while (true)
        {
            var token = _lexer.Next();
            if (token.Kind == TokenKind.End)
            {
                return _error is null ? new ParsedQuery.Parsed(statements) : new ParsedQuery.Failed(_error);
            }

            if (token.Is(TokenKind.Punctuation, ";"))
            {
                separated = true;
                continue;
            }

            if (separated)
            {
                _lexer.Back(token);
                statements.Add(Statement());
                separated = false;
            }
            else
            {
                Expected(token, ";");
            }
        }
    }

    private Statement Statement() => Choose(
        ("SELECT", () => Select()),
        ("DELETE", () => Delete(wholeSeries: false)),
        ("SHOW", Show),
        ("CREATE", Create),
        ("DROP", Drop),
        ("EXPLAIN", Explain),
        ("GRANT", () => Privilege(UserVerb.Grant, "GRANT", "TO")),
        ("REVOKE", () => Privilege(UserVerb.Revoke, "REVOKE", "FROM")),
        ("ALTER", () => Choose(("RETENTION", () => Choose(("POLICY", AlterPolicy))))),
        ("SET", () => Choose(("PASSWORD", SetPassword))),
        ("KILL", () => Choose(("QUERY", KillQuery))));

    private Statement.Explain Explain()
    {
        var analyzes = Accept("ANALYZE");
        Require("SELECT");
        return new Statement.Explain(Select(), analyzes);
    }

    private Statement.KillQuery KillQuery() =>
        new((ulong)Integer(0, long.MaxValue)) { Host = Accept("ON") ? Name() : "" };

    /// <summary>Goes on with the rule of the keyword that comes next.</summary>
    private Statement Choose(params ReadOnlySpan<(string Keyword, Func<Statement> Rule)> rules)
    {
        var token = _lexer.Next();
        foreach (var (keyword, rule) in rules)
        {
            if (token.Is(TokenKind.Keyword, keyword))
            {
                return rule();
            }
        }

        var keywords = new string[rules.Length];
        for (var i = 0; i < rules.Length; i++)
        {
            keywords[i] = rules[i].Keyword;
        }

        Expected(token, keywords);
        return new Statement.ShowDatabases();
    }

    /// <summary>A statement about what this server does not have. Its rest is not looked at.</summary>
    private Statement.Foreign Foreign(string name, params string[]? columns)
    {
        var token = _lexer.Next();
        while (token.Kind != TokenKind.End && !token.Is(TokenKind.Punctuation, ";"))
        {
            token = _lexer.Next();
        }

        _lexer.Back(token);
        return new Statement.Foreign(name, columns is { Length: > 0 } ? columns : null);
    }

    private void Expected(Token found, params string[] expected)
    {
        // In a malformed statement, any word may be a part of the password.
        var shown = _hasPassword && found.Kind != TokenKind.End ? "[REDACTED]" : found.Shown;
        Fail($"found {shown}, expected {string.Join(", ", expected)}", found.Place);
    }

    private void Fail(string message, int position)
    {
        var (line, character) = _lexer.Locate(position);
        Fail($"{message} at line {line}, char {character}");
    }

    private void Fail(string message)
    {
        _error ??= message;
        _lexer.Stop();
    }

    private bool IsNext(TokenKind kind, string word)
    {
        var token = _lexer.Next();
        _lexer.Back(token);
        return token.Is(kind, word);
    }

    /// <summary>Takes the keyword if it is next.</summary>
    private bool Accept(string keyword)
    {
        var token = _lexer.Next();
        if (token.Is(TokenKind.Keyword, keyword))
        {
            return true;
        }

        _lexer.Back(token);
        return false;
    }

    private bool AcceptSign(string sign)
    {
        var token = _lexer.Next();
        if (token.Is(TokenKind.Punctuation, sign))
        {
            return true;
        }

        _lexer.Back(token);
        return false;
    }

    private void Require(string keyword)
    {
        var token = _lexer.Next();
        if (!token.Is(TokenKind.Keyword, keyword))
        {
            Expected(token, keyword);
        }
    }

    private void RequireSign(string sign)
    {
        var token = _lexer.Next();
        if (!token.Is(TokenKind.Punctuation, sign))
        {
            Expected(token, sign);
        }
    }

    private string Name() => Word(TokenKind.Identifier, "identifier");

    private string Word(TokenKind kind, string expected)
    {
        var token = _lexer.Next();
        if (token.Kind != kind)
        {
            Expected(token, expected);
        }

        return token.Text;
    }

    private long Integer(long min, long max)
    {
        var token = _lexer.Next();
        if (token.Kind != TokenKind.Integer)
        {
            Expected(token, "integer");
            return min;
        }

        if (!long.TryParse(token.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) || value < min || value > max)
        {
            Fail($"invalid value {token.Text}: must be {min} <= n <= {max}", token.Place);
        }

        return value;
    }

    /// <summary>A duration in nanoseconds; INF is 0.</summary>
    private long Duration()
    {
        var token = _lexer.Next();
        if (token.Is(TokenKind.Keyword, "INF"))
        {
            return 0;
        }

        if (token.Kind != TokenKind.Duration)
        {
            Expected(token, "duration");
            return 0;
        }

        var (ns, error) = Durations.Parse(token.Text);
        if (error is not null)
        {
            Fail(error, token.Place);
        }

        return ns;
    }

    /// <summary>Names with points between them, at most three; an empty one may be left out: db..name.</summary>
    private List<string> Path()
    {
        List<string> names = [Name()];
        while (true)
        {
            var token = _lexer.NextRaw();
            if (!token.Is(TokenKind.Punctuation, "."))
            {
                _lexer.Back(token);
                break;
            }

            if (_lexer.Peek is '/' or ':')
            {
                break;
            }

            names.Add(_lexer.Peek == '.' ? "" : Name());
        }

        if (names.Count > 3)
        {
            Fail($"too many segments in {string.Concat(names.SkipLast(1).Select(name => $"\"{name}\"."))}{Quoting.Name(names[^1])}", 0);
        }

        return names;
    }
}
