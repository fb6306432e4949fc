using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Store;

/// <summary>Series of a database by their policies, measurements and tags, as a deletion names them.</summary>
/// <remarks>One thread at a time: patterns remember what they were asked.</remarks>
internal sealed class SeriesSelector
{
    /// <summary>Every series there is.</summary>
    public static readonly SeriesSelector All = new([], null);

    private readonly Source.Measurement[] _sources;

    private SeriesSelector(Source.Measurement[] sources, Expression? condition)
    {
        (_sources, Where) = (sources, TagConditions.Of(condition));
        Text = TextOf(sources, condition);
    }

    /// <summary>What follows DELETE in InfluxQL; empty for all series. Another node reads the same from it.</summary>
    public string Text { get; }

    /// <summary>Which measurements; empty means all.</summary>
    internal IReadOnlyList<Source> Sources => _sources;

    /// <summary>Which series of the measurements; null means all.</summary>
    internal TagPredicate? Where { get; }

    /// <summary>All series of one measurement.</summary>
    public static SeriesSelector Measurement(string name) => new([new Source.Measurement("", "", name)], null);

    /// <summary>What a statement names.</summary>
    /// <param name="sources">FROM; empty for all measurements.</param>
    /// <param name="condition">WHERE, of tags only (<see cref="TagConditions.Rest"/>); null without it.</param>
    public static SeriesSelector Of(IReadOnlyList<Source> sources, Expression? condition) => new([.. sources.OfType<Source.Measurement>()], condition);

    /// <summary>The clauses FROM and WHERE.</summary>
    public static string TextOf(IReadOnlyList<Source> sources, Expression? condition)
    {
        var names = sources.OfType<Source.Measurement>().Select(TextOf);
        var from = sources.Count == 0 ? "" : $"FROM {string.Join(", ", names)}";
        return condition is null ? from : $"{from} WHERE {condition}".TrimStart();
    }

    /// <summary>Reads a <see cref="Text"/>; null if it is none.</summary>
    public static SeriesSelector? TryParse(string text)
    {
        var parser = new Parser($"DELETE {text}", parameters: null) { AllowsDotNetPatterns = true };
        return text.Length == 0 ? All
            : parser.Run() is ParsedQuery.Parsed { Statements: [Statement.Delete delete] }
                && TagConditions.Rest(delete.Condition) is null
                ? Of(delete.Sources, delete.Condition)
            : null;
    }

    /// <summary>Whether there may be series of this measurement among them.</summary>
    internal bool Has(Policy policy, string measurement) => _sources.Length == 0
        || Array.Exists(_sources, source => Covers(source, policy) && source.Has(measurement));

    /// <summary>Whether the measurement is meant in every policy, also in those that this node does not know.</summary>
    internal bool HasInAllPolicies(string measurement) => _sources.Length == 0
        || Array.Exists(_sources, source => source.Policy.Length == 0 && source.Has(measurement));

    private static bool Covers(Source.Measurement source, Policy policy) =>
        source.Policy.Length == 0 || source.Policy == policy.Settings.Name;

    private static string TextOf(Source.Measurement source)
    {
        var name = source.Pattern?.ToString() ?? Quoting.Name(source.Name);
        return source.Policy.Length == 0 ? name : $"{Quoting.Name(source.Policy)}.{name}";
    }
}
