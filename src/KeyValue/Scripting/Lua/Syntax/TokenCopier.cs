using System.Globalization;

namespace Trefoil.KeyValue.Scripting.Lua.Syntax;

/// <summary>Reads tokens and writes them out again, each on the line that it came from.</summary>
internal sealed class TokenCopier
{
    private readonly Lexer _lexer;
    private readonly LuaBuffer _output;
    private Token? _ahead;

    public TokenCopier(Lexer lexer, LuaBuffer output)
    {
        _lexer = lexer;
        _output = output;
        Current = lexer.Next();
    }

    public Token Current { get; private set; }

    public Token Ahead => _ahead ??= _lexer.Next();

    /// <summary>The line of the last token that was taken, which is also the line being written.</summary>
    public int Line { get; private set; } = 1;

    /// <summary>The end of the output, for a later <see cref="Insert"/>.</summary>
    public int Mark => _output.Length;

    public static string Quote(string text) =>
        '"' + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal).Replace("\r", "\\r", StringComparison.Ordinal) + '"';

    public LuaException Error(string message) => _lexer.Error(message, Current.Text);

    public LuaException LimitError(string message) => _lexer.Error(message);

    public void Write(string text)
    {
        _output.Append(text);
        _output.Append((byte)' ');
    }

    public void Insert(int mark, string text) => _output.Insert(mark, text);

    /// <summary>Takes the current token without writing it.</summary>
    public Token Skip()
    {
        var token = Current;
        _output.Append((byte)'\n', token.Line - Line);
        Line = token.Line;
        Current = _ahead ?? _lexer.Next();
        _ahead = null;
        return token;
    }

    public string SkipName() => Current.Kind == TokenKind.Name ? Skip().Text : throw Error("'<name>' expected");

    public bool TrySkip(string symbol)
    {
        var found = Current.Is(symbol);
        if (found)
        {
            _ = Skip();
        }

        return found;
    }

    public void Copy()
    {
        var token = Skip();
        Write(token.Kind switch
        {
            TokenKind.String => Quote(token.Content),
            TokenKind.Number => Float(token.Value),
            _ => token.Text,
        });
    }

    public bool TryCopy(string symbol)
    {
        var found = Current.Is(symbol);
        if (found)
        {
            Copy();
        }

        return found;
    }

    public void Expect(string symbol)
    {
        if (!TryCopy(symbol))
        {
            throw Error($"'{symbol}' expected");
        }
    }

    public void Close(string symbol, string opener, int line)
    {
        if (!Current.Is(symbol) && line != Current.Line)
        {
            throw Error($"'{symbol}' expected (to close '{opener}' at line {line})");
        }

        Expect(symbol);
    }

    private static string Float(double value)
    {
        var text = double.IsInfinity(value) ? "1e999" : value.ToString("R", CultureInfo.InvariantCulture);
        return text.AsSpan().ContainsAny('.', 'e', 'E') ? text : text + ".0";
    }
}
