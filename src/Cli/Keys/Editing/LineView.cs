using Trefoil.Cli.Output;

namespace Trefoil.Cli.Keys.Editing;

/// <summary>Draws the edited line in one row, which scrolls sideways if the text is too long.</summary>
internal static class LineView
{
    public static string Draw(string prompt, string text, int cursor, string hint, int width)
    {
        prompt = Fit(prompt, width / 2);
        var (before, after) = (Screen.Safe(text[..cursor]), Screen.Safe(text[cursor..]));
        var room = width - 1 - Cells(prompt);
        var first = before.Length;
        for (var used = 0; first > 0 && (used += Cells(before[first - 1])) <= room;)
        {
            first--;
        }

        before = before[(first < before.Length && char.IsLowSurrogate(before[first]) ? first + 1 : first)..];
        after = Fit(after, room - Cells(before));
        hint = Fit(hint, room - Cells(before) - Cells(after));

        // Rewriting the prefix positions the cursor, however wide the terminal draws each character.
        return $"\r{prompt}{before}{after}{(hint.Length > 0 ? $"\e[2m{hint}\e[0m" : "")}\e[K\r{prompt}{before}";
    }

    public static string Columns(IReadOnlyList<string> words, int width)
    {
        var column = words.Max(word => word.Length) + 2;
        return string.Concat(words.Chunk(Math.Max(1, width / column))
            .Select(row => string.Concat(row.Select(word => word.PadRight(column))).TrimEnd() + "\n"));
    }

    /// <summary>An upper bound. Each half of a surrogate pair counts one cell.</summary>
    private static int Cells(char letter) => letter < '\u1100' || char.IsSurrogate(letter) ? 1 : 2;

    private static int Cells(string text) => text.Sum(Cells);

    private static string Fit(string text, int room)
    {
        var length = text.TakeWhile(letter => (room -= Cells(letter)) >= 0).Count();
        return text[..(length > 0 && char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];
    }
}
