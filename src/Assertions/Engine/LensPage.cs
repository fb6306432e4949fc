using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>What a lens says about one subject and predicate.</summary>
/// <param name="Key">Which.</param>
/// <param name="Answer">Null if there are more claims than one answer is made over, or no model.</param>
internal sealed record KeyAnswer(ClaimKey Key, LensAnswer? Answer)
{
    /// <summary>The lens needs a model, and none applies to the subject.</summary>
    internal bool LacksModel { get; init; }
}

/// <summary>Some of the answers to a query, in the order of subjects, then predicates.</summary>
/// <param name="Answers">Perhaps none although there are more.</param>
/// <param name="Next">Where to go on; null at the end.</param>
internal sealed record LensPage(IReadOnlyList<KeyAnswer> Answers, ClaimKey? Next)
{
    /// <summary>An answer about the past depends on votes or reviews, whose earlier values are not kept.</summary>
    internal bool DependsOnActs { get; init; }
}
