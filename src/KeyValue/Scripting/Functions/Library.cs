namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>A library's source, and the functions that it registered when it was run.</summary>
internal sealed class Library(string name, byte[] code)
{
    public string Name => name;

    public byte[] Code => code;

    public List<LibraryFunction> Functions { get; } = [];

    /// <summary>About what <see cref="Functions"/> take.</summary>
    public long Bytes { get; set; }
}

/// <param name="Name">As registered. Calls ignore its case.</param>
/// <param name="Callback">The kept Lua function.</param>
/// <param name="Flags">What it declares.</param>
/// <param name="Description">Null if it has none.</param>
internal sealed record LibraryFunction(string Name, int Callback, ScriptFlags Flags, byte[]? Description);
