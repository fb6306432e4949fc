using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Rpc;

/// <summary>What is believed of the times that other nodes bring.</summary>
/// <remarks>A little ahead of us is stored, and our clock is not pushed (<see cref="HybridClock.TryObserve"/>); far ahead is a broken clock.</remarks>
internal static class TimeRules
{
    /// <summary>The code of the refusal: only other nodes get it.</summary>
    public const string ClockAhead = "clock_ahead";

    /// <summary>When a record was accepted; null for signatures, which have no time.</summary>
    public static HybridTime? TimeOf(Record record) => record switch
    {
        Record.Claim claim => claim.Ingested,
        Record.Vote vote => vote.At,
        Record.Retraction retraction => retraction.At,
        Record.LifecycleEvent lifecycle => lifecycle.At,
        Record.Redaction redaction => redaction.At,
        Record.Learned model => model.At,
        _ => null,
    };

    /// <summary>The refusal of a record whose time cannot be right.</summary>
    public static Invalid? Check(Record record, long nowMs) => TimeOf(record) is { } at ? Check(at, nowMs) : null;

    /// <summary>The refusal of a time that cannot be right.</summary>
    public static Invalid? Check(HybridTime at, long nowMs) => at.PhysicalMs <= nowMs + CallLimits.MaxAheadMs ? null : new Invalid(
        ClockAhead, "", $"it was accepted {(at.PhysicalMs - nowMs) / 1000} s ahead of this node's clock; the limit is {CallLimits.MaxAheadMs / 1000} s: set the sender's clock");
}
