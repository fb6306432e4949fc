using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>How much one question may look at.</summary>
internal sealed record EngineLimits
{
    /// <summary>What a server has unless it is configured otherwise.</summary>
    public static EngineLimits Default { get; } = new();

    /// <summary>Most claims that one subject and predicate may have to be asked about; the answer to more would be neither quick nor read.</summary>
    /// <remarks>A page ends with the subject and predicate that brings it to as many in all, so it looks at less than twice as many.</remarks>
    public int Candidates { get; init; } = 20_000;

    /// <summary>As <see cref="Candidates"/>, in bytes of their texts, votes and signatures: what a page may take of memory.</summary>
    public int Bytes { get; init; } = PageLimits.DefaultBytes;

    /// <summary>Subjects and predicates that one page of a diff compares.</summary>
    public int Compared { get; init; } = 2000;

    /// <summary>Subjects and predicates that a page passes over, where a predicate is asked for that they do not have.</summary>
    public int Passed { get; init; } = PageLimits.DefaultPassed;

    /// <summary>Most claims of a subject that a proof is made over.</summary>
    public int Proven { get; init; } = 10_000;

    /// <summary>Most assertions in a trace.</summary>
    public int Traced { get; init; } = 1000;

    /// <summary>Most children that a trace names.</summary>
    public int Children { get; init; } = 100;

    /// <summary>Claims of a place are counted up to here.</summary>
    public int Counted { get; init; } = 1000;

    /// <summary>Subjects and predicates of a place that are looked at for its conflict.</summary>
    public int KeysOfPlace { get; init; } = 32;

    /// <summary>Claims of a child, and of each subject and predicate in it, that are looked at for its conflict.</summary>
    public int ClaimsOfPlace { get; init; } = 500;

    /// <summary>As <see cref="ClaimsOfPlace"/>, in bytes.</summary>
    public int BytesOfPlace { get; init; } = 1 << 20;

    /// <summary>Agents whose votes on one assertion are taken.</summary>
    public int Voters { get; init; } = 10_000;

    /// <inheritdoc cref="PageLimits.Hold"/>
    internal Action<long>? Hold { get; init; }

    internal PageLimits Page(int keys) =>
        new(keys, Candidates) { Bytes = Bytes, Passed = Passed, Scope = ClaimScope.Current, Hold = Hold };

    internal PageLimits Place => new(KeysOfPlace, ClaimsOfPlace) { Bytes = BytesOfPlace, Scope = ClaimScope.Current };
}
