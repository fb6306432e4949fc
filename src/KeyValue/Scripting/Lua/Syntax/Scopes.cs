namespace Trefoil.KeyValue.Scripting.Lua.Syntax;

/// <summary>The local variables and functions that enclose the parser's position.</summary>
internal sealed class Scopes
{
    private readonly List<string> _locals = [];
    private readonly List<FunctionScope> _functions = [new(0, 0) { IsVararg = true }];

    public FunctionScope Function => _functions[^1];

    /// <summary>The number of visible locals, for <see cref="Truncate"/> at the end of a block.</summary>
    public int Count => _locals.Count;

    public void Declare(string name) => _locals.Add(name);

    public void Truncate(int count) => _locals.RemoveRange(count, _locals.Count - count);

    public void EnterFunction(int line) => _functions.Add(new FunctionScope(line, _locals.Count));

    public void LeaveFunction()
    {
        Truncate(Function.FirstLocal);
        _functions.RemoveAt(_functions.Count - 1);
    }

    /// <summary>
    /// Returns <c>local</c>, <c>upvalue</c> or <c>global</c>, and notes a use of an implicit <c>arg</c>.
    /// </summary>
    public string Resolve(string name)
    {
        var index = _locals.LastIndexOf(name);
        if (index >= 0 && name == "arg" && _functions.Find(function => function.Arg == index) is { } owner)
        {
            owner.UsesArg = true;
        }

        return index < 0 ? "global" : index < Function.FirstLocal ? "upvalue" : "local";
    }

    internal sealed record FunctionScope(int Line, int FirstLocal)
    {
        public bool IsVararg { get; set; }

        public bool UsesDots { get; set; }

        /// <summary>The index among the locals of the implicit <c>arg</c>.</summary>
        public int Arg { get; set; } = -1;

        public bool UsesArg { get; set; }

        public int Loops { get; set; }
    }
}
