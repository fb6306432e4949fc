using System.Text;

namespace Trefoil.KeyValue.Scripting;

/// <summary>The optional first line of a script: <c>#!lua flags=no-writes,allow-stale</c>.</summary>
internal static class Shebang
{
    private const int MaxQuoted = 128;

    /// <summary>The flags by name, in the order in which FUNCTION LIST shows them.</summary>
    public static readonly (string Name, ScriptFlags Flag)[] Flags =
    [
        ("no-writes", ScriptFlags.NoWrites), ("allow-oom", ScriptFlags.AllowOom), ("allow-stale", ScriptFlags.AllowStale),
        ("no-cluster", ScriptFlags.NoCluster), ("allow-cross-slot-keys", ScriptFlags.AllowCrossSlotKeys),
    ];

    /// <summary><see cref="ScriptFlags.None"/> for an unknown name.</summary>
    public static ScriptFlags FlagOf(string name) => Array.Find(Flags, known => known.Name == name).Flag;

    /// <summary>Null, or the error. The code begins with the line break, so that lines keep their numbers.</summary>
    public static string? Read(ReadOnlySpan<byte> script, out ScriptFlags flags, out int codeStart)
    {
        (flags, codeStart) = (ScriptFlags.Undeclared, 0);
        if (!script.StartsWith("#!"u8))
        {
            return null;
        }

        (flags, codeStart) = (ScriptFlags.None, script.IndexOf((byte)'\n'));
        if (codeStart < 0)
        {
            return "ERR Invalid script shebang";
        }

        var words = Encoding.UTF8.GetString(script[..codeStart]).Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        foreach (var option in words.AsSpan(1))
        {
            if (!option.StartsWith("flags=", StringComparison.Ordinal))
            {
                return $"ERR Unknown lua shebang option: {Clip(option)}";
            }

            foreach (var name in option == "flags=" ? [] : option["flags=".Length..].Split(','))
            {
                if (FlagOf(name) == ScriptFlags.None)
                {
                    return $"ERR Unexpected flag in script shebang: {Clip(name)}";
                }

                flags |= FlagOf(name);
            }
        }

        return words[0].Equals("#!lua", StringComparison.OrdinalIgnoreCase)
            ? null
            : $"ERR Could not find scripting engine '{Clip(words[0][2..])}'";
    }

    private static string Clip(string text) => text[..Math.Min(text.Length, MaxQuoted)];
}
