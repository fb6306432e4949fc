namespace Trefoil.TimeSeries.Model;

/// <summary>Names the field that holds the values of a type that has lost a conflict.</summary>
/// <remarks>It is an ordinary field, so repair and backups carry it. Queries of the original name read it too.</remarks>
internal static class ConflictNames
{
    /// <summary>A longer name is cut, so that the suffix fits into the 64 KiB of a name.</summary>
    private const int MaxOriginalRunes = 10_000;

    /// <summary>The name under which a field's values were written.</summary>
    public static string OriginalOf(Field field)
    {
        var name = field.Name;
        while (name.EndsWith(')') && name.EndsWith(SuffixOf(field.Type), StringComparison.Ordinal))
        {
            name = name[..^SuffixOf(field.Type).Length];
        }

        return name;
    }

    /// <summary>For example <c>co2 (conflicting integer)</c>. The suffix repeats until the name is usable.</summary>
    public static string First(string name, FieldType type, Func<string, bool> isUsable)
    {
        var candidate = string.Concat(name.EnumerateRunes().Take(MaxOriginalRunes)) + SuffixOf(type);
        while (!isUsable(candidate))
        {
            candidate += SuffixOf(type);
        }

        return candidate;
    }

    /// <summary>The error for a value whose field has another type.</summary>
    public static string Refusal(string measurement, string field, FieldType given, FieldType known) =>
        $"field type conflict: input field \"{field}\" on measurement \"{measurement}\" is type {given.Name()}, "
        + $"already exists as type {known.Name()}";

    private static string SuffixOf(FieldType type) => $" (conflicting {type.Name()})";
}
