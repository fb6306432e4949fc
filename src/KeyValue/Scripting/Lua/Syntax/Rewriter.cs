using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua.Syntax;

/// <summary>
/// Parses Lua 5.1, with its syntax errors, and writes Lua 5.4 that means the same, line for line. The output is a chunk
/// that takes five functions from the prelude and returns the script as a function.
/// </summary>
internal sealed class Rewriter
{
    private const string Reserved = "__lua";
    private const int MaxDepth = 198;
    private const int MaxLocals = 200;
    private const int ConcatPriority = 5;
    private const int UnaryPriority = 8;

    /// <summary>The native compiler cannot be interrupted, and takes quadratic time for a chain of jumps.</summary>
    private const int MaxChain = 10_000;

    private readonly TokenCopier _tokens;
    private readonly Scopes _scopes = new();

    /// <summary>
    /// Lua 5.1 ignores <c>__len</c> on tables. Only a chunk that names it pays for a call at each <c>#</c>.
    /// </summary>
    private readonly bool _namesLen;
    private int _depth;

    private Rewriter(string source, string chunk, LuaBuffer output)
    {
        _tokens = new TokenCopier(new Lexer(source, chunk), output);
        _namesLen = source.Contains("__len", StringComparison.Ordinal);
    }

    private enum Form
    {
        Value,
        Variable,
        Call,
    }

    private Token Current => _tokens.Current;

    private bool AtBlockEnd =>
        Current is { Kind: TokenKind.Symbol, Text: "else" or "elseif" or "end" or "until" or Lexer.End };

    /// <exception cref="LuaException">A syntax error, or the output does not fit the memory limit.</exception>
    public static void Rewrite(ReadOnlySpan<byte> source, string chunk, LuaBuffer output)
    {
        output.Append($"local {Reserved}Concat, {Reserved}Length, {Reserved}Arg, {Reserved}Goto, {Reserved}Three = ... ");
        output.Append("return function(...) "u8);
        var rewriter = new Rewriter(Encoding.Latin1.GetString(source), chunk, output);
        rewriter.Statements();
        if (!rewriter.Current.Is(Lexer.End))
        {
            throw rewriter._tokens.Error($"'{Lexer.End}' expected");
        }

        output.Append("end"u8);
    }

    private static bool IsReserved(string name) =>
        name is "goto" or "_ENV" || name.StartsWith(Reserved, StringComparison.Ordinal);

    private static string Local(string name) => IsReserved(name) ? $"{Reserved}_{name}" : name;

    private static string Field(string name) => name == "goto" ? "['goto']" : "." + name;

    private static (int Left, int Right) Priority(Token token) => token.Kind != TokenKind.Symbol ? default : token.Text switch
    {
        "or" => (1, 1),
        "and" => (2, 2),
        "<" or ">" or "<=" or ">=" or "~=" or "==" => (3, 3),
        ".." => (ConcatPriority, ConcatPriority),
        "+" or "-" => (6, 6),
        "*" or "/" or "%" => (7, 7),
        "^" => (10, 9),
        _ => default,
    };

    private void Descend()
    {
        if (++_depth > MaxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw _tokens.LimitError("chunk has too many syntax levels");
        }
    }

    private void CheckChain(int length)
    {
        if (length > MaxChain)
        {
            throw _tokens.Error("control structure too long");
        }
    }

    private void Declare(string name)
    {
        var function = _scopes.Function;
        if (_scopes.Count - function.FirstLocal >= MaxLocals)
        {
            var where = function.Line == 0 ? "main function" : $"function at line {function.Line}";
            throw _tokens.LimitError($"{where} has more than {MaxLocals} local variables");
        }

        _scopes.Declare(name);
    }

    private void Statements()
    {
        Descend();
        for (var isLast = false; !isLast && !AtBlockEnd;)
        {
            isLast = Current.Is("return") || Current.Is("break");
            Statement();
            _ = _tokens.TrySkip(";");
            _tokens.Write(";");
        }

        _depth--;
    }

    private void Block(List<string>? locals = null, int loops = 0)
    {
        var outer = _scopes.Count;
        locals?.ForEach(Declare);
        _scopes.Function.Loops += loops;
        Statements();
        _scopes.Function.Loops -= loops;
        _scopes.Truncate(outer);
    }

    private void Statement()
    {
        var line = Current.Line;
        if (_tokens.TryCopy("if"))
        {
            If(line);
        }
        else if (_tokens.TryCopy("while"))
        {
            _ = Expression();
            LoopBody(null, "while", line);
        }
        else if (_tokens.TryCopy("do"))
        {
            Block();
            _tokens.Close("end", "do", line);
        }
        else if (_tokens.TryCopy("for"))
        {
            For(line);
        }
        else if (_tokens.TryCopy("repeat"))
        {
            Repeat(line);
        }
        else if (_tokens.TrySkip("function"))
        {
            FunctionStatement(line);
        }
        else if (_tokens.TryCopy("local"))
        {
            LocalStatement(line);
        }
        else if (_tokens.TryCopy("return"))
        {
            if (!AtBlockEnd && !Current.Is(";"))
            {
                Expressions();
            }
        }
        else if (!_tokens.TryCopy("break"))
        {
            CallOrAssignment();
        }
        else if (_scopes.Function.Loops == 0)
        {
            throw _tokens.Error("no loop to break");
        }
    }

    private void If(int line)
    {
        var branches = 0;
        do
        {
            CheckChain(++branches);
            _ = Expression();
            _tokens.Expect("then");
            Block();
        }
        while (_tokens.TryCopy("elseif"));

        if (_tokens.TryCopy("else"))
        {
            Block();
        }

        _tokens.Close("end", "if", line);
    }

    private void For(int line)
    {
        if (Current.Kind == TokenKind.Name && _tokens.Ahead is var next && !next.Is("=") && !next.Is(",") && !next.Is("in"))
        {
            _ = _tokens.Skip();
            throw _tokens.Error("'=' or 'in' expected");
        }

        var names = Names();
        if (names.Count == 1 && _tokens.TryCopy("="))
        {
            _ = Expression();
            _tokens.Expect(",");
            _ = Expression();
            if (_tokens.TryCopy(","))
            {
                _ = Expression();
            }
        }
        else
        {
            // Lua 5.4 would call __close of a fourth value, possibly where no hook can kill it.
            _tokens.Expect("in");
            _tokens.Write($"{Reserved}Three(");
            Expressions();
            _tokens.Write(")");
        }

        LoopBody(names, "for", line);
    }

    private void LoopBody(List<string>? locals, string opener, int line)
    {
        _tokens.Expect("do");
        Block(locals, loops: 1);
        _tokens.Close("end", opener, line);
    }

    private void Repeat(int line)
    {
        var outer = _scopes.Count;
        _scopes.Function.Loops++;
        Statements();
        _scopes.Function.Loops--;
        _tokens.Close("until", "repeat", line);
        _ = Expression();
        _scopes.Truncate(outer);
    }

    private List<string> Names()
    {
        List<string> names = [];
        do
        {
            names.Add(_tokens.SkipName());
            _tokens.Write(Local(names[^1]));
        }
        while (_tokens.TryCopy(","));
        return names;
    }

    private void LocalStatement(int line)
    {
        if (_tokens.TryCopy("function"))
        {
            var name = _tokens.SkipName();
            _tokens.Write(Local(name));
            Declare(name);
            Body(line, isMethod: false);
            return;
        }

        var names = Names();
        if (_tokens.TryCopy("="))
        {
            Expressions();
        }

        names.ForEach(Declare);
    }

    private void FunctionStatement(int line)
    {
        var target = new StringBuilder(Variable(_tokens.SkipName()).Code);
        var isMethod = false;
        while (!isMethod && (Current.Is(".") || Current.Is(":")))
        {
            isMethod = _tokens.Skip().Is(":");
            target.Append(Field(_tokens.SkipName()));
        }

        var name = target.ToString();
        _tokens.Write(name.Contains('[', StringComparison.Ordinal) ? $"{name} = function" : $"function {name}");
        Body(line, isMethod);
    }

    private void Body(int line, bool isMethod)
    {
        _scopes.EnterFunction(line);
        var function = _scopes.Function;
        _tokens.Expect("(");
        if (isMethod)
        {
            Declare("self");
            _tokens.Write(Current.Is(")") ? "self" : "self,");
        }

        for (var more = !Current.Is(")"); more; more = !function.IsVararg && _tokens.TryCopy(","))
        {
            function.IsVararg = _tokens.TryCopy("...");
            if (function.IsVararg)
            {
                function.Arg = _scopes.Count;
                Declare("arg");
                continue;
            }

            var name = Current.Kind == TokenKind.Name ? _tokens.SkipName() : throw _tokens.Error("<name> or '...' expected");
            _tokens.Write(Local(name));
            Declare(name);
        }

        _tokens.Expect(")");
        var start = _tokens.Mark;
        Statements();
        if (function.UsesArg)
        {
            _tokens.Insert(start, function.UsesDots ? "local arg;" : $"local arg = {Reserved}Arg(...);");
        }

        _tokens.Close("end", "function", line);
        _scopes.LeaveFunction();
    }

    private void CallOrAssignment()
    {
        var form = Suffixed().Form;
        if (form == Form.Call)
        {
            return;
        }

        while (form == Form.Variable && _tokens.TryCopy(","))
        {
            form = Suffixed().Form;
        }

        if (form != Form.Variable)
        {
            throw _tokens.Error("syntax error");
        }

        _tokens.Expect("=");
        Expressions();
    }

    private void Expressions()
    {
        do
        {
            _ = Expression();
        }
        while (_tokens.TryCopy(","));
    }

    /// <summary>Returns how an error names the value, such as <c>local 'x'</c>, or nothing.</summary>
    private string Expression(int limit = 0)
    {
        Descend();
        var start = _tokens.Mark;
        var name = "";
        if (_tokens.TrySkip("#"))
        {
            _tokens.Write(_namesLen ? $"({Reserved}Length(" : "(#");
            _ = Expression(UnaryPriority);
            _tokens.Write(_namesLen ? "))" : "+0.0)");
        }
        else if (_tokens.TryCopy("not") || _tokens.TryCopy("-"))
        {
            _ = Expression(UnaryPriority);
        }
        else
        {
            name = Simple();
        }

        for (var jumps = 0; Priority(Current) is var (left, right) && left > limit; name = "")
        {
            if (left == ConcatPriority)
            {
                Concatenation(start, name);
                continue;
            }

            CheckChain(jumps += left <= 2 ? 1 : 0);
            _tokens.Copy();
            _ = Expression(right);
        }

        _depth--;
        return name;
    }

    /// <summary>
    /// Lua 5.4 would write 5.0 for 10/2, so a chain becomes one call. Its last argument names the operands for errors.
    /// </summary>
    private void Concatenation(int start, string first)
    {
        _tokens.Insert(start, $"{Reserved}Concat(");
        var names = new StringBuilder(first);
        while (_tokens.TrySkip(".."))
        {
            _tokens.Write(",");
            names.Append('\n').Append(Expression(ConcatPriority));
        }

        _tokens.Write($",{TokenCopier.Quote(names.ToString())})");
    }

    private string Simple()
    {
        if (Current.Is("..."))
        {
            _scopes.Function.UsesDots = _scopes.Function.IsVararg
                ? true
                : throw _tokens.Error("cannot use '...' outside a vararg function");
        }

        if (Current is { Kind: TokenKind.Number or TokenKind.String }
            or { Kind: TokenKind.Symbol, Text: "nil" or "true" or "false" or "..." })
        {
            _tokens.Copy();
        }
        else if (Current.Is("{"))
        {
            Table();
        }
        else if (_tokens.TryCopy("function"))
        {
            Body(Current.Line, isMethod: false);
        }
        else
        {
            return Suffixed().Name;
        }

        return "";
    }

    private (string Code, string Name) Variable(string name)
    {
        var scope = _scopes.Resolve(name);
        return (scope == "global" && IsReserved(name) ? $"_ENV['{name}']" : Local(name), $"{scope} '{name}'");
    }

    private (Form Form, string Name) Primary()
    {
        if (Current.Kind == TokenKind.Name)
        {
            var variable = Variable(_tokens.SkipName());
            _tokens.Write(variable.Code);
            return (Form.Variable, variable.Name);
        }

        var line = Current.Line;
        var name = _tokens.TryCopy("(") ? Expression() : throw _tokens.Error("unexpected symbol");
        _tokens.Close(")", "(", line);
        return (Form.Value, name);
    }

    private (Form Form, string Name) Suffixed()
    {
        var start = _tokens.Mark;
        var result = Primary();
        for (var length = 0; ; CheckChain(++length))
        {
            if (_tokens.TrySkip("."))
            {
                var field = _tokens.SkipName();
                _tokens.Write(Field(field));
                result = (Form.Variable, $"field '{field}'");
            }
            else if (Current.Is("["))
            {
                result = (Form.Variable, $"field '{Index()}'");
            }
            else if (_tokens.TrySkip(":"))
            {
                var method = _tokens.SkipName();
                if (method == "goto")
                {
                    _tokens.Insert(start, $"{Reserved}Goto(");
                }

                _tokens.Write(method == "goto" ? ")" : ":" + method);
                result = TryArguments() ? (Form.Call, "") : throw _tokens.Error("function arguments expected");
            }
            else if (TryArguments())
            {
                result = (Form.Call, "");
            }
            else
            {
                return result;
            }
        }
    }

    /// <summary>
    /// Returns the key as errors name it. A constant index stays an integer, which is looked up faster.
    /// </summary>
    private string Index()
    {
        _tokens.Expect("[");
        var key = Current;
        var isConstant = key.Kind is TokenKind.Number or TokenKind.String && _tokens.Ahead.Is("]");
        if (isConstant && key.Kind == TokenKind.Number && key.Value == (int)key.Value)
        {
            _tokens.Write(((int)_tokens.Skip().Value).ToString(CultureInfo.InvariantCulture));
        }
        else
        {
            _ = Expression();
        }

        _tokens.Expect("]");
        return isConstant && key.Kind == TokenKind.String ? key.Content.Replace('\n', ' ') : "?";
    }

    private bool TryArguments()
    {
        var line = Current.Line;
        if (Current.Kind == TokenKind.String)
        {
            _tokens.Copy();
        }
        else if (Current.Is("{"))
        {
            Table();
        }
        else if (!Current.Is("("))
        {
            return false;
        }
        else if (line != _tokens.Line)
        {
            throw _tokens.Error("ambiguous syntax (function call x new statement)");
        }
        else
        {
            _tokens.Copy();
            if (!Current.Is(")"))
            {
                Expressions();
            }

            _tokens.Close(")", "(", line);
        }

        return true;
    }

    private void Table()
    {
        var line = Current.Line;
        _tokens.Expect("{");
        for (var more = true; more && !Current.Is("}"); more = _tokens.TryCopy(",") || _tokens.TryCopy(";"))
        {
            if (Current.Is("["))
            {
                _ = Index();
                _tokens.Expect("=");
            }
            else if (Current.Kind == TokenKind.Name && _tokens.Ahead.Is("="))
            {
                _tokens.Write(Field(_tokens.SkipName()).TrimStart('.'));
                _tokens.Expect("=");
            }

            _ = Expression();
        }

        _tokens.Close("}", "{", line);
    }
}
