namespace Trefoil.Cli.Keys.Editing;

/// <summary>What a key asks of the editor's owner.</summary>
internal enum Effect
{
    None,
    Submit,
    Cancel,
    EndOfInput,
    ClearScreen,
    ShowChoices,
}

/// <summary>Edits one line with the usual Emacs keys. A pure state machine.</summary>
/// <param name="history">Earlier lines, oldest first.</param>
/// <param name="complete">The words that the last word of a text may become.</param>
internal sealed class LineEditor(IReadOnlyList<string> history, Func<string, IReadOnlyList<string>> complete)
{
    private int _shown = history.Count; // The index in the history; its length for a new line.
    private string _draft = "";
    private string _cut = "";
    private string? _search;

    public string Text { get; private set; } = "";

    public int Cursor { get; private set; }

    /// <summary>Replaces the usual prompt during a search.</summary>
    public string? Prompt => _search is null ? null
        : $"({(Text.Contains(_search, StringComparison.OrdinalIgnoreCase) ? "search" : "not found")} '{_search}') ";

    public IReadOnlyList<string> Choices { get; private set; } = [];

    private int Left => Math.Max(0, Cursor - (Cursor > 1 && char.IsLowSurrogate(Text[Cursor - 1]) ? 2 : 1));

    private int Right =>
        Math.Min(Text.Length, Cursor + (Cursor < Text.Length && char.IsHighSurrogate(Text[Cursor]) ? 2 : 1));

    private int WordLeft => Text[..Cursor].TrimEnd(' ').LastIndexOf(' ') + 1;

    private int WordRight =>
        Text.IndexOf(' ', Text.Length - Text[Cursor..].TrimStart(' ').Length) is >= 0 and var end ? end : Text.Length;

    public Effect Press(ConsoleKeyInfo key)
    {
        var name = NameOf(key);
        return _search is not null && Search(name, key.KeyChar) ? Effect.None : name switch
        {
            "Enter" or "C-J" or "C-M" => Effect.Submit,
            "C-C" => Effect.Cancel,
            "C-D" when Text.Length == 0 => Effect.EndOfInput,
            "C-L" => Effect.ClearScreen,
            "Tab" => Complete(),
            "C-R" => StartSearch(),
            "UpArrow" or "C-P" => Browse(-1),
            "DownArrow" or "C-N" => Browse(1),
            "LeftArrow" or "C-B" => Move(Left),
            "RightArrow" or "C-F" => Move(Right),
            "M-B" or "C-LeftArrow" or "M-LeftArrow" => Move(WordLeft),
            "M-F" or "C-RightArrow" or "M-RightArrow" => Move(WordRight),
            "Home" or "C-A" => Move(0),
            "End" or "C-E" => Move(Text.Length),
            "Backspace" or "C-Backspace" or "C-H" => Replace(Left, Cursor, ""),
            "Delete" or "C-D" => Replace(Cursor, Right, ""),
            "C-W" or "M-Backspace" => Cut(WordLeft, Cursor),
            "M-D" => Cut(Cursor, WordRight),
            "C-U" => Cut(0, Cursor),
            "C-K" => Cut(Cursor, Text.Length),
            "C-Y" => Replace(Cursor, Cursor, _cut),
            "" => Replace(Cursor, Cursor, $"{key.KeyChar}"),
            _ => Effect.None,
        };
    }

    /// <summary>Such as "C-A" or "M-B"; empty for a character to insert. Windows reports AltGr as Ctrl and Alt.</summary>
    private static string NameOf(ConsoleKeyInfo key) => (key.Modifiers & ~ConsoleModifiers.Shift) switch
    {
        ConsoleModifiers.Alt => $"M-{key.Key}",
        _ when !char.IsControl(key.KeyChar) => "",
        _ when key.Key is ConsoleKey.Enter or ConsoleKey.Tab => $"{key.Key}",
        ConsoleModifiers.Control => $"C-{key.Key}",
        _ => $"{key.Key}",
    };

    private Effect Move(int to)
    {
        Cursor = to;
        return Effect.None;
    }

    private Effect Replace(int from, int to, string text)
    {
        (Text, _shown) = (Text[..from] + text + Text[to..], history.Count);
        return Move(from + text.Length);
    }

    private Effect Cut(int from, int to)
    {
        _cut = Text[from..to];
        return Replace(from, to, "");
    }

    private Effect Show(int index)
    {
        (_shown, Text) = (index, index < history.Count ? history[index] : _draft);
        return Move(Text.Length);
    }

    /// <summary>Goes to the next line that begins with what was typed.</summary>
    private Effect Browse(int step)
    {
        _draft = _shown == history.Count ? Text : _draft;
        for (var index = _shown + step; index >= 0 && index <= history.Count; index += step)
        {
            if (index == history.Count
                || (history[index] != Text && history[index].StartsWith(_draft, StringComparison.OrdinalIgnoreCase)))
            {
                return Show(index);
            }
        }

        return Effect.None;
    }

    private Effect StartSearch()
    {
        (_search, _draft, _shown) = ("", Text, history.Count);
        return Effect.None;
    }

    /// <summary>False if the key ends the search and then has its usual meaning.</summary>
    private bool Search(string name, char letter)
    {
        (_search, var from) = name switch
        {
            "" => (_search + letter, Math.Min(_shown, history.Count - 1)),
            "Backspace" or "C-H" => (_search![..Math.Max(0, _search!.Length - 1)], history.Count - 1),
            "C-R" => (_search, _shown - 1),
            _ => (null, -1),
        };
        while (from >= 0 && !history[from].Contains(_search!, StringComparison.OrdinalIgnoreCase))
        {
            from--;
        }

        if (from >= 0 || name == "C-G")
        {
            Show(from >= 0 ? from : history.Count);
        }

        return _search is not null;
    }

    private Effect Complete()
    {
        var start = Text[..Cursor].LastIndexOf(' ') + 1;
        var typed = Text[start..Cursor];
        Choices = complete(Text[..Cursor]);
        var common = Choices.Count == 0 ? ""
            : Choices.Aggregate((one, other) => one[..one.AsSpan().CommonPrefixLength(other)]);
        common += Choices.Count == 1 ? " " : "";
        return common.Length > typed.Length
            ? Replace(start, Cursor, typed.Any(char.IsUpper) ? common.ToUpperInvariant() : common)
            : Choices.Count > 1 ? Effect.ShowChoices
            : Effect.None;
    }
}
