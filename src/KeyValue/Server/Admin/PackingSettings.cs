using Trefoil.KeyValue.Engine.Values;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>The settings behind <see cref="PackingLimits"/>.</summary>
internal static class PackingSettings
{
    private static readonly SettingType Count = Whole(0, long.MaxValue);

    private static readonly Setting[] Settings =
    [
        new("hash-max-listpack-entries", "hash-max-ziplist-entries",
            $"Maximum fields of a hash in the compact encoding (more than {PackingLimits.MaxEntries} adds nothing).",
            Count, limits => limits.HashEntries, (limits, value) => limits.HashEntries = value),
        new("hash-max-listpack-value", "hash-max-ziplist-value",
            $"Maximum length of a field or value in a compact hash (more than {PackedPairs.MaxLength} adds nothing).",
            Size(0), limits => limits.HashLength, (limits, value) => limits.HashLength = value),
        new("list-max-listpack-size", "list-max-ziplist-size",
            "Maximum elements in one chunk of a list, or -1 to -5 for chunks of 4, 8, 16, 32 or 64 KiB.",
            Whole(int.MinValue), limits => limits.ListSize, (limits, value) => limits.ListSize = value),
        new("set-max-intset-entries", null,
            $"Maximum members of a set that is kept as sorted integers (more than {PackingLimits.MaxEntries} adds nothing).",
            Count, limits => limits.SetIntegers, (limits, value) => limits.SetIntegers = value),
        new("set-max-listpack-entries", null,
            $"Maximum members of a set in the compact encoding (more than {PackingLimits.MaxEntries} adds nothing).",
            Count, limits => limits.SetEntries, (limits, value) => limits.SetEntries = value),
        new("set-max-listpack-value", null,
            $"Maximum length of a member in a compact set (more than {SetValue.MaxPackedLength} adds nothing).",
            Count, limits => limits.SetLength, (limits, value) => limits.SetLength = value),
        new("zset-max-listpack-entries", "zset-max-ziplist-entries",
            $"Maximum members of a sorted set in the compact encoding (more than {PackingLimits.MaxEntries} adds nothing).",
            Count, limits => limits.SortedEntries, (limits, value) => limits.SortedEntries = value),
        new("zset-max-listpack-value", "zset-max-ziplist-value",
            $"Maximum length of a member in a compact sorted set (more than {PackedScores.MaxLength} adds nothing).",
            Size(0), limits => limits.SortedLength, (limits, value) => limits.SortedLength = value),
    ];

    public static IEnumerable<ConfigParameter> Parameters => Settings.Select(setting => ConfigParameter.Number(
        setting.Name, setting.Summary, setting.Type, server => server.Store.Packing, setting.Get, setting.Set)
        with
    { Alias = setting.Alias });

    /// <summary>Runs before the server exists, for loading keys. The server reports bad values later.</summary>
    public static void ApplyAtStart(PackingLimits limits, Func<string, string?> rewritten, Func<string, string> configured)
    {
        foreach (var (name, alias, _, type, _, set) in Settings)
        {
            var value = rewritten(name) ?? rewritten(alias ?? name) ?? configured(name);
            if (type.Check(value) is null)
            {
                set(limits, ToNumber(type.Normalize(value)));
            }
        }
    }

    private sealed record Setting(
        string Name, string? Alias, string Summary, SettingType Type, Func<PackingLimits, long> Get,
        Action<PackingLimits, long> Set);
}
