using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Store;

/// <summary>What candidates compete for: one subject and one predicate. Ordered as bytes, subject first, a path before what is below it.</summary>
internal readonly record struct ClaimKey(ConceptPath Subject, Utf8Text Predicate)
{
    internal static int Compare(ClaimKey left, ClaimKey right)
    {
        var order = left.Subject.Span.SequenceCompareTo(right.Subject.Span);
        return order != 0 ? order : left.Predicate.Span.SequenceCompareTo(right.Predicate.Span);
    }
}

/// <summary>Which keys a query is about.</summary>
internal sealed record KeySelection
{
    private KeySelection()
    {
    }

    /// <summary>A path, or the beginning of one that ends with a slash; empty: everything.</summary>
    public Utf8Text Path { get; private init; }

    /// <summary>Only this predicate; empty: any.</summary>
    public Utf8Text Predicate { get; private init; }

    /// <summary>The path itself.</summary>
    public bool IncludesSelf { get; private init; }

    /// <summary>True if it can be no more than one key.</summary>
    public bool IsOneKey => !IncludesBelow && !Predicate.IsEmpty;

    /// <summary>What lies below the path.</summary>
    public bool IncludesBelow { get; private init; }

    internal bool Includes(ReadOnlySpan<byte> subject) =>
        IncludesBelow ? ConceptPath.IsUnder(subject, Path.Span) : subject.SequenceEqual(Path.Span);

    /// <summary>Claims of exactly this subject.</summary>
    public static KeySelection Of(ConceptPath subject, Utf8Text predicate = default) =>
        new() { Path = subject.Text, Predicate = predicate, IncludesSelf = true };

    /// <summary>Claims of this path and of all below it, by whole segments; with <c>fda://</c> of a scheme, with the empty text of all.</summary>
    public static KeySelection Under(Utf8Text prefix, Utf8Text predicate = default) =>
        new() { Path = prefix, Predicate = predicate, IncludesSelf = !prefix.IsEmpty && prefix.Span[^1] != (byte)'/', IncludesBelow = true };
}

/// <summary>The claims of one key, in the order of acceptance.</summary>
/// <param name="Key">Subject and predicate.</param>
/// <param name="Claims">At most as many as were asked for.</param>
/// <param name="IsComplete">False if there are more: what is missing is younger.</param>
internal sealed record KeyCandidates(ClaimKey Key, IReadOnlyList<ClaimState> Claims, bool IsComplete)
{
    /// <summary>The key has too many claims, and these are its latest: see <see cref="ClaimScope.Settles"/>.</summary>
    internal bool IsLatestOnly { get; init; }
}

/// <summary>Some of the keys of a selection, in order.</summary>
/// <param name="Keys">Perhaps none although there are more, where keys of other predicates are in the way.</param>
/// <param name="Next">Ask again with it as the cursor; null if there is nothing more. Not always a key of the selection.</param>
internal sealed record KeyPage(IReadOnlyList<KeyCandidates> Keys, ClaimKey? Next)
{
    /// <summary>There may be keys that are not here.</summary>
    public bool HasMore => Next is not null;
}
