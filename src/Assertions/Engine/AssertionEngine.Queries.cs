using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>Reading through a lens.</summary>
internal static partial class AssertionEngine
{
    /// <summary>Looks at every key of a selection through a lens.</summary>
    /// <param name="reader">What is known.</param>
    /// <param name="selection">Which keys.</param>
    /// <param name="options">Which lens.</param>
    /// <param name="wanted">Which page; it has fewer keys than may be where they have many claims or are far between.</param>
    /// <param name="page">The answers.</param>
    public static Invalid? Ask(AssertionReader reader, KeySelection selection, LensOptions options, PageRequest wanted, out LensPage page)
    {
        var answers = new List<KeyAnswer>();
        Invalid? refusal = null;
        var dependsOnActs = false;
        var limits = wanted.Limits.Page(wanted.Limit) with { Scope = ScopeOf(options) };
        var next = reader.Visit(selection, wanted.After, limits, key =>
        {
            var own = WithModel(options, key, wanted);
            refusal ??= TooMany(selection, key, wanted.Limits) ?? NoModel(selection, key, own);
            var answer = key.IsComplete && !own.LacksModel ? Resolve(key, own) : null;
            answers.Add(new KeyAnswer(key.Key, answer) { LacksModel = own.LacksModel });
            dependsOnActs |= options.AsOfMs is { } instant && DependsOnActs(key, options.Lens, instant);
            return true;
        }, wanted.Ended);
        page = new LensPage(answers, next) { DependsOnActs = dependsOnActs };
        return refusal;
    }

    private static ClaimScope? ScopeOf(LensOptions options) => options.History ? null : new(options.AsOfMs)
    {
        Settles = options.Lens == LensKind.Recency ? claim => CandidateFilter.CountsFully(claim, options) : null,
    };

    /// <summary>An act before the instant may yet be changed, and one after it may have changed an earlier
    /// one.</summary>
    private static bool DependsOnActs(KeyCandidates key, LensKind lens, long asOfMs) => key.Claims
        .Where(claim => claim.Ingested.PhysicalMs <= asOfMs)
        .Any(claim => claim.Event is not null || (lens == LensKind.Vote && claim.Votes.Count > 0));

    private static LensAnswer Resolve(KeyCandidates key, LensOptions options)
    {
        var answer = Lens.Resolve(key.Claims, options);
        return key.IsLatestOnly ? answer with { IsLatestOnly = true, ConflictPpm = 0, Verdict = null, Decisions = [] } : answer;
    }

    private static LensOptions WithModel(LensOptions options, KeyCandidates key, PageRequest wanted) =>
        options.LacksModel ? options with { Model = wanted.Models.For(key.Key.Subject) } : options;

    /// <summary>As <see cref="TooMany"/>, for a key that no model applies to.</summary>
    private static Invalid? NoModel(KeySelection selection, KeyCandidates key, LensOptions options) =>
        !options.LacksModel || !selection.IsOneKey ? null : new Invalid(
            RefusalCodes.NoModel, "?lens", $"no model applies to {key.Key.Subject}: "
            + "run 'trefoil assert learn --prefix P' or POST /v1/models/learn with a prefix of it");

    /// <summary>The refusal of a question about one key that has more claims than are looked at. Among others the key says so, and the rest is answered.</summary>
    private static Invalid? TooMany(KeySelection selection, KeyCandidates key, EngineLimits limits) => key.IsComplete || !selection.IsOneKey ? null : new Invalid(
        RefusalCodes.TooManyClaims,
        "",
        $"{key.Key.Subject} has more claims under {key.Key.Predicate} than a query may read: "
        + $"{limits.Candidates} (max_claims_per_answer), or {limits.Bytes} bytes of them (max_answer_size); "
        + "the recency lens gives the latest, and /v1/feed has them all");
}
