using System.Globalization;

namespace Trefoil.TimeSeries.Schema;

/// <summary>What two stores compare to tell whether one is outdated, where no topology has the horizon.</summary>
/// <param name="Complete">The store has missed no deletion up to this time.</param>
/// <param name="Horizon">See <see cref="SchemaPosition.Horizon"/>.</param>
internal readonly record struct DeletionProgress(ulong Complete, ulong Horizon)
{
    /// <summary>Null unless the text comes from <see cref="ToString"/>.</summary>
    public static DeletionProgress? Parse(string text) => text.Split(',') is [var first, var second]
        && ulong.TryParse(first, CultureInfo.InvariantCulture, out var complete)
        && ulong.TryParse(second, CultureInfo.InvariantCulture, out var horizon)
        ? new(complete, horizon)
        : null;

    public bool IsOutdatedBeside(DeletionProgress other) => Complete < other.Horizon;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Complete},{Horizon}");
}
