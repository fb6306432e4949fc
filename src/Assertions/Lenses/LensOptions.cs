using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Lenses;

/// <summary>A lens and the wrappers around it, which compose with every lens and with each other.</summary>
internal sealed record LensOptions
{
    public LensKind Lens { get; init; } = LensKinds.Default;

    /// <summary>Only what was known at this instant, ms since 1970: claims accepted up to it, and votes, reviews, retractions up to it.</summary>
    public long? AsOfMs { get; init; }

    /// <summary>Only claims that hold at this instant, ms since 1970. Null: at <see cref="AsOfMs"/>, or now.</summary>
    public long? ValidAtMs { get; init; }

    /// <summary>Claims count whatever their validity.</summary>
    internal bool IsAnyValidity { get; init; }

    /// <summary>Only claims of this tier or a more authoritative one.</summary>
    public SourceClass? MinTier { get; init; }

    /// <summary>Only claims in one of these states. Null: <see cref="LifecycleSet.NotRejected"/>.</summary>
    public LifecycleSet? Lifecycle { get; init; }

    /// <summary>Confidence halves with every half-life of its tier (<see cref="Decay"/>).</summary>
    public bool Decay { get; init; }

    /// <summary>The present, ms since 1970: what validity and ages go by, unless the query names a time.</summary>
    public long? NowMs { get; init; }

    /// <summary>The answer tells which rules decided, on which ids, and what was left out and why.</summary>
    public bool Explain { get; init; }

    /// <summary>Texts are equal if they differ only in Unicode form, case or white space.</summary>
    public bool Normalize { get; init; }

    /// <summary>Claims that their authors have replaced count too.</summary>
    public bool History { get; init; }

    /// <summary>Weighs agents in every lens. A trust of 0 excludes an agent's claims.</summary>
    public AgentTrust Trust { get; init; } = AgentTrust.Full;

    /// <summary>The instant at which a candidate must hold; null if there is none.</summary>
    internal long? HoldsAtMs => IsAnyValidity ? null : ValidAtMs ?? AsOfMs ?? NowMs;

    /// <summary>The trust that weighs candidates, and so decides the conflict. Authority and layered only rank by
    /// trust.</summary>
    internal AgentTrust CandidateTrust => Lens is LensKind.Authority or LensKind.Layered ? AgentTrust.Full : Trust;

    /// <summary>Needed by <see cref="LensKind.Reliability"/>, and ignored by the other lenses.</summary>
    internal LearnedModel? Model { get; init; }

    internal bool ComparesNormalForms => Normalize || (Lens == LensKind.Reliability && Model?.Model.Normalizes == true);

    internal bool LacksModel => Lens == LensKind.Reliability && Model is null;

    /// <summary>What lists of conflicts go by.</summary>
    internal static LensOptions SkepticAt(long nowMs) => new() { Lens = LensKind.Skeptic, NowMs = nowMs };
}
