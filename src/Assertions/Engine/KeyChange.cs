using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>What became of one subject and predicate between two instants.</summary>
/// <param name="Key">Which.</param>
/// <param name="Before">The answer as of the first; null if there are more claims than one answer is made over: whether it changed is not known.</param>
/// <param name="After">The answer as of the second; null with <paramref name="Before"/>.</param>
/// <param name="Added">Claims accepted in between, oldest first.</param>
/// <param name="Retracted">Claims retracted in between, that were known at the first.</param>
internal sealed record KeyChange(ClaimKey Key, LensAnswer? Before, LensAnswer? After, IReadOnlyList<AssertionId> Added, IReadOnlyList<AssertionId> Retracted)
{
    /// <inheritdoc cref="KeyAnswer.LacksModel"/>
    internal bool LacksModel { get; init; }
}

/// <summary>Some of the changes, in the order of subjects, then predicates.</summary>
/// <param name="Changes">Perhaps none although there are more.</param>
/// <param name="Next">Where to go on; null at the end.</param>
internal sealed record ChangePage(IReadOnlyList<KeyChange> Changes, ClaimKey? Next)
{
    /// <inheritdoc cref="LensPage.DependsOnActs"/>
    internal bool DependsOnActs { get; init; }
}
