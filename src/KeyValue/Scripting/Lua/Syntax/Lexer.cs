using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua.Syntax;

internal enum TokenKind
{
    /// <summary>A keyword, an operator, a stray character or the end.</summary>
    Symbol,
    Name,
    Number,
    String,
}

/// <param name="Kind">What it is.</param>
/// <param name="Text">As an error shows it. A string has its delimiters, and its escapes are resolved.</param>
/// <param name="Line">Where it ends.</param>
/// <param name="Value">A number's value, or the length of a string's delimiter.</param>
internal readonly record struct Token(TokenKind Kind, string Text, int Line, double Value = 0)
{
    public string Content => Text[(int)Value..^(int)Value];

    public bool Is(string symbol) => Kind == TokenKind.Symbol && Text == symbol;
}

/// <summary>Splits Lua 5.1 source, in which each character is one byte, into tokens.</summary>
internal sealed class Lexer(string source, string chunk)
{
    public const string End = "<eof>";

    private static readonly HashSet<string> Keywords =
    [
        "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not",
        "or", "repeat", "return", "then", "true", "until", "while",
    ];

    private static readonly string[] LongSymbols = ["...", "..", "==", "~=", "<=", ">="];

    private readonly StringBuilder _text = new();
    private int _at;
    private int _line = 1;

    private bool AtEnd => _at >= source.Length;

    public LuaException Error(string message, string? near = null) =>
        new($"{chunk}:{_line}: {message}{(near is null ? "" : $" near '{near.Split('\0', 2)[0]}'")}")
        {
            HasPosition = false,
        };

    public Token Next()
    {
        SkipBlanks();
        if (AtEnd)
        {
            return new Token(TokenKind.Symbol, End, _line);
        }

        var first = Peek();
        if (char.IsAsciiDigit(first) || (first == '.' && char.IsAsciiDigit(Peek(1))))
        {
            return ReadNumber();
        }

        if (char.IsAsciiLetter(first) || first == '_')
        {
            var word = ReadWord(_at);
            return new Token(Keywords.Contains(word) ? TokenKind.Symbol : TokenKind.Name, word, _line);
        }

        if (first is '"' or '\'')
        {
            return ReadQuoted(first);
        }

        if (first == '[' && Peek(1) is '[' or '=')
        {
            var length = BracketLength();
            return Peek(length - 1) == '['
                ? ReadLong(length, "string")
                : throw Error("invalid long string delimiter", source.Substring(_at, length - 1));
        }

        foreach (var symbol in LongSymbols)
        {
            if (source.AsSpan(_at).StartsWith(symbol, StringComparison.Ordinal))
            {
                _at += symbol.Length;
                return new Token(TokenKind.Symbol, symbol, _line);
            }
        }

        _at++;
        return new Token(TokenKind.Symbol, first is < ' ' or '\x7f' ? $"char({(int)first})" : first.ToString(), _line);
    }

    private char Peek(int ahead = 0) => _at + ahead < source.Length ? source[_at + ahead] : '\0';

    private bool SkipNewline()
    {
        var first = Peek();
        if (first is not ('\n' or '\r'))
        {
            return false;
        }

        _at += Peek(1) is '\n' or '\r' && Peek(1) != first ? 2 : 1;
        _line++;
        return true;
    }

    private void SkipBlanks()
    {
        while (true)
        {
            if (Peek() is ' ' or '\t' or '\v' or '\f')
            {
                _at++;
            }
            else if (Peek() == '-' && Peek(1) == '-')
            {
                _at += 2;
                SkipComment();
            }
            else if (!SkipNewline())
            {
                return;
            }
        }
    }

    private void SkipComment()
    {
        if (Peek() == '[' && BracketLength() is var length && Peek(length - 1) == '[')
        {
            _ = ReadLong(length, "comment");
            return;
        }

        var end = source.AsSpan(_at).IndexOfAny('\n', '\r');
        _at = end < 0 ? source.Length : _at + end;
    }

    /// <summary>The length that a long bracket starting here would have.</summary>
    private int BracketLength()
    {
        var length = 2;
        while (Peek(length - 1) == '=')
        {
            length++;
        }

        return length;
    }

    private string ReadWord(int start)
    {
        while (char.IsAsciiLetterOrDigit(Peek()) || Peek() == '_')
        {
            _at++;
        }

        return source[start.._at];
    }

    private Token ReadNumber()
    {
        var start = _at;
        while (char.IsAsciiDigit(Peek()) || Peek() == '.')
        {
            _at++;
        }

        if (Peek() is 'e' or 'E')
        {
            _at += Peek(1) is '+' or '-' ? 2 : 1;
        }

        var text = ReadWord(start);
        return LuaNumbers.TryParse(Encoding.Latin1.GetBytes(text), out var value)
            ? new Token(TokenKind.Number, text, _line, value)
            : throw Error("malformed number", text);
    }

    private Token ReadLong(int delimiter, string what)
    {
        _text.Clear().Append(source, _at, delimiter);
        _at += delimiter;
        _ = SkipNewline();
        while (!(Peek() == ']' && BracketLength() == delimiter && Peek(delimiter - 1) == ']'))
        {
            if (AtEnd)
            {
                throw Error($"unfinished long {what}", End);
            }

            if (delimiter == 2 && Peek() == '[' && Peek(1) == '[')
            {
                throw Error("nesting of [[...]] is deprecated", "[");
            }

            _text.Append(SkipNewline() ? '\n' : source[_at++]);
        }

        _text.Append(source, _at, delimiter);
        _at += delimiter;
        return new Token(TokenKind.String, _text.ToString(), _line, delimiter);
    }

    private Token ReadQuoted(char quote)
    {
        _text.Clear().Append(source[_at++]);
        while (Peek() != quote)
        {
            if (AtEnd || Peek() is '\n' or '\r')
            {
                throw Error("unfinished string", AtEnd ? End : _text.ToString());
            }

            var next = source[_at++];
            _text.Append(next == '\\' && !AtEnd ? ReadEscape() : next);
        }

        return new Token(TokenKind.String, _text.Append(source[_at++]).ToString(), _line, 1);
    }

    private char ReadEscape()
    {
        if (SkipNewline())
        {
            return '\n';
        }

        if (!char.IsAsciiDigit(Peek()))
        {
            var letter = source[_at++];
            return "abfnrtv".IndexOf(letter, StringComparison.Ordinal) is >= 0 and var known
                ? "\a\b\f\n\r\t\v"[known]
                : letter;
        }

        var code = 0;
        for (var digits = 0; digits < 3 && char.IsAsciiDigit(Peek()); digits++)
        {
            code = (code * 10) + (source[_at++] - '0');
        }

        return code <= byte.MaxValue ? (char)code : throw Error("escape sequence too large", _text.ToString());
    }
}
