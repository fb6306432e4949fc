using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>Time travel.</summary>
internal static partial class AssertionEngine
{
    /// <summary>Which answers differ between two instants.</summary>
    /// <param name="reader">What is known.</param>
    /// <param name="selection">Which keys.</param>
    /// <param name="options">Through which lens.</param>
    /// <param name="times">The two instants, ms since 1970, the earlier first.</param>
    /// <param name="wanted">Which page. It ends as well where enough was looked at, perhaps before any change.</param>
    /// <param name="page">What differs.</param>
    public static Invalid? Compare(
        AssertionReader reader, KeySelection selection, LensOptions options, (long FromMs, long ToMs) times, PageRequest wanted, out ChangePage page)
    {
        var changes = new List<KeyChange>();
        Invalid? refusal = null;
        var dependsOnActs = false;
        var history = wanted.Limits.Page(wanted.Limits.Compared) with { Scope = null };
        var next = reader.Visit(selection, wanted.After, history, key =>
        {
            var own = WithModel(options, key, wanted);
            refusal ??= TooMany(selection, key, wanted.Limits) ?? NoModel(selection, key, own);
            dependsOnActs |= DependsOnActs(key, options.Lens, times.ToMs);
            if (Difference(key, own, times) is { } change)
            {
                changes.Add(change);
            }

            return changes.Count < wanted.Limit;
        }, wanted.Ended);
        page = new ChangePage(changes, next) { DependsOnActs = dependsOnActs };
        return refusal;
    }

    private static KeyChange? Difference(KeyCandidates key, LensOptions options, (long FromMs, long ToMs) times)
    {
        if (!key.IsComplete || options.LacksModel)
        {
            return new KeyChange(key.Key, null, null, [], []) { LacksModel = options.LacksModel };
        }

        var (before, then) = (options with { AsOfMs = times.FromMs }, options with { AsOfMs = times.ToMs });
        var (was, became) = (Lens.Resolve(key.Claims, before), Lens.Resolve(key.Claims, then));
        var added = key.Claims.Where(claim => IsWithin(claim.Ingested.PhysicalMs, times)).Select(claim => claim.Id).ToList();
        var retracted = key.Claims.Where(claim => claim.Ingested.PhysicalMs <= times.FromMs && FirstRetraction(claim) is { } at && IsWithin(at, times))
            .Select(claim => claim.Id).ToList();
        var same = added.Count == 0 && retracted.Count == 0 && was.Winner?.Id == became.Winner?.Id
            && was.Estimate == became.Estimate
            && was.Candidates == became.Candidates && was.ConfidencePpm == became.ConfidencePpm && was.ConflictPpm == became.ConflictPpm;
        return same ? null : new KeyChange(key.Key, was, became, added, retracted);
    }

    private static long? FirstRetraction(ClaimState claim) => claim.IsRetracted ? claim.Retractions.Min(retraction => retraction.At.PhysicalMs) : null;

    private static bool IsWithin(long ms, (long FromMs, long ToMs) times) => ms > times.FromMs && ms <= times.ToMs;
}
