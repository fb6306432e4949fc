using System.Globalization;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>How a setting's value is written in TOML.</summary>
internal enum SettingKind
{
    Text,
    Integer,
    Size,
    Boolean,
}

/// <summary>The type and range of a setting.</summary>
/// <param name="Kind">Its TOML type.</param>
/// <param name="Form">What help shows, such as <c>1..65535</c>.</param>
/// <param name="Expected">Completes "NAME must be" in an error at start.</param>
/// <param name="Check">The error that CONFIG SET gives for a value, in Redis' words; null if it is valid.</param>
internal sealed record SettingType(SettingKind Kind, string Form, string Expected, Func<string, string?> Check)
{
    public static SettingType AnyText { get; } = TextOf("text", _ => null);

    public static SettingType YesNo { get; } = OneOf("yes", "no") with
    {
        Kind = SettingKind.Boolean,
        Form = "true|false",
        Expected = "true or false",
        Check = value => value.ToLowerInvariant() is "yes" or "no" ? null : "argument must be 'yes' or 'no'",
    };

    /// <summary>A valid value as CONFIG GET shows it: sizes in bytes, choices in lower case.</summary>
    public Func<string, string> Normalize { get; init; } = value => value;

    public static SettingType TextOf(string expected, Func<string, string?> check) =>
        new(SettingKind.Text, "text", expected, check);

    public static SettingType OneOf(params string[] values) => new(
        SettingKind.Text, string.Join('|', values), $"one of {string.Join(", ", values)}",
        value => values.Contains(value.ToLowerInvariant())
            ? null
            : $"argument(s) must be one of the following: {string.Join(", ", values)}")
    {
        Normalize = value => value.ToLowerInvariant(),
    };

    public static SettingType Whole(long min, long max = int.MaxValue) => Numeric(
        SettingKind.Integer, "a whole number", min, max, Format, "argument couldn't be parsed into an integer",
        text => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var n) ? n : null);

    public static SettingType Size(long min, long max = long.MaxValue) => Numeric(
        SettingKind.Size, "a size", min, max, MemoryText.Show, "argument must be a memory value", MemoryText.TryParse);

    public static string Format(long value) => value.ToString(CultureInfo.InvariantCulture);

    public static string Format(bool value) => value ? "yes" : "no";

    public static long ToNumber(string normalized) => long.Parse(normalized, CultureInfo.InvariantCulture);

    private static SettingType Numeric(
        SettingKind kind, string noun, long min, long max, Func<long, string> show, string malformed,
        Func<string, long?> parse) => new(
        kind,
        max != long.MaxValue ? $"{show(min)}..{show(max)}" : kind == SettingKind.Size && min <= 1 ? "size" : $"{show(min)}..",
        max != long.MaxValue ? $"{noun} in {show(min)}..{show(max)}" : $"{noun} of at least {show(min)}",
        value => parse(value) is not { } number ? malformed
            : number < min || number > max ? $"argument must be between {Format(min)} and {Format(max)} inclusive"
            : null)
        {
            Normalize = value => Format(parse(value)!.Value),
        };
}

/// <summary>Redis sizes, in any case: <c>1024</c>, <c>1k</c> (1000), <c>1kb</c> (1024), up to g and gb.</summary>
internal static class MemoryText
{
    /// <summary>Formats a size in the largest unit that divides it.</summary>
    public static string Show(long bytes) =>
        bytes == 0 ? "0"
        : bytes % (1 << 30) == 0 ? $"{bytes >> 30}gb"
        : bytes % (1 << 20) == 0 ? $"{bytes >> 20}mb"
        : bytes % (1 << 10) == 0 ? $"{bytes >> 10}kb"
        : $"{bytes}";

    /// <summary>Also what people type where Redis does not judge: 1.5GB, 512Mi, 2 GiB, 1T.</summary>
    public static long? TryParseTyped(string text)
    {
        var typed = text.Trim().ToLowerInvariant();
        var digits = typed.TakeWhile(letter => letter is (>= '0' and <= '9') or '.').Count();
        var unit = typed[digits..].TrimStart() is [var prefix, 'i', .. "" or "b"] ? $"{prefix}b" : typed[digits..].TrimStart();
        var factor = unit switch
        {
            "t" => 1_000_000_000_000,
            "tb" => 1L << 40,
            _ => TryParse("1" + unit),
        };
        var isNumber = decimal.TryParse(typed[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number);
        var isWhole = factor > 1 || number == decimal.Truncate(number);
        return isNumber && isWhole && !unit.Any(char.IsAsciiDigit) && factor is { } each && number <= long.MaxValue / each
            ? (long)(number * each)
            : null;
    }

    public static long? TryParse(string text)
    {
        var digits = 0;
        while (digits < text.Length && char.IsAsciiDigit(text[digits]))
        {
            digits++;
        }

        long factor = text[digits..].ToLowerInvariant() switch
        {
            "" or "b" => 1,
            "k" => 1000,
            "kb" => 1024,
            "m" => 1_000_000,
            "mb" => 1024 * 1024,
            "g" => 1_000_000_000,
            "gb" => 1024L * 1024 * 1024,
            _ => 0,
        };
        if (digits == 0 && factor > 0)
        {
            return 0; // Redis reads no digits as none.
        }

        return factor > 0 && long.TryParse(text[..digits], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= long.MaxValue / factor
            ? number * factor
            : null;
    }
}
