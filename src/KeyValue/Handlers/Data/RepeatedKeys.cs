using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Finds the inputs of a command that are the same key, so that a large one is not read many times.</summary>
/// <remarks>Handlers still look up each argument, which counts its hit or miss. Absent keys count as one.</remarks>
internal static class RepeatedKeys
{
    /// <summary>So many repetitions are left as they are.</summary>
    public const int Few = 16;

    /// <summary>The inputs in their order, where a repetition cannot change the result.</summary>
    public static T[] Once<T>(T[] inputs, Func<T, Entry> entryOf) =>
        inputs.Length <= Few ? inputs : [.. inputs.DistinctBy(input => entryOf(input).Identity)];

    /// <summary>The inputs, with what <paramref name="merge"/> makes of those of a key that is named often.</summary>
    public static T[] Merged<T>(T[] inputs, Func<T, Entry> entryOf, Func<T[], T[]> merge)
    {
        if (inputs.Length <= Few)
        {
            return inputs;
        }

        var often = inputs.GroupBy(input => entryOf(input).Identity).Where(same => same.Count() > Few)
            .ToDictionary(same => same.Key, same => merge([.. same]));
        return
        [
            .. inputs.Where(input => !often.ContainsKey(entryOf(input).Identity)),
            .. often.Values.SelectMany(merged => merged),
        ];
    }
}
