using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Engine;

/// <summary>Which writes need a signature, and how a signed act is kept from being replayed.</summary>
/// <remarks>
/// Records do not hold an act's signature. Instead, a signed vote or review is stored with a time that is not before
/// its <c>signedAt</c>, and replaces only a record from before its <c>signedAt</c>. Storing it at <c>signedAt</c>
/// itself would change answers that <c>stableThrough</c> has declared final.
/// </remarks>
/// <param name="IsRequired">The setting <c>require_signatures</c>.</param>
internal readonly record struct SignaturePolicy(bool IsRequired)
{
    /// <summary>How far <c>signedAt</c> may be from the node's clock.</summary>
    public const long WindowMs = 60_000;

    /// <summary>Verifies a claim's signature, and refuses the lack of a required one.</summary>
    public Invalid? Check(PostedAssertion posted) =>
        posted.Signature.IsEmpty ? CheckUnsigned(posted.Assertion.Agent) : posted.CheckSignature();

    /// <summary>Refuses an act that lacks a required signature, or whose signature is not recent.</summary>
    public Invalid? Check(AgentKey agent, long? signedAtMs, long nowMs) =>
        signedAtMs is not { } at ? CheckUnsigned(agent)
        : at >= nowMs - WindowMs && at <= nowMs + WindowMs ? null
        : new Invalid(RefusalCodes.SignatureExpired, "/signedAt",
            $"{at} is more than {WindowMs / 1000} s from this node's time, {nowMs} ms since 1970; "
            + "check the clock and sign again");

    /// <summary>Refuses an update that would replace others' claims, or that no correct clock could replace
    /// soon.</summary>
    public static Invalid? CheckUpdate(Assertion update, long nowMs)
    {
        if (update.Agent.IsAnonymous)
        {
            return new(InvalidCodes.MissingField, "/agent", "set replaces an author's own claims, so it needs an agent: use a key");
        }

        return update.SetAtMicros / 1000 <= nowMs + WindowMs ? null : new(
            InvalidCodes.TimeOutOfRange, "/setAt",
            $"{update.SetAtMicros} is more than {WindowMs / 1000} s ahead of this node's time, "
            + $"{nowMs * 1000} microseconds since 1970; check the clock");
    }

    /// <summary>Refuses an unsigned write that names an agent.</summary>
    public Invalid? CheckUnsigned(AgentKey agent) => !IsRequired || agent.IsAnonymous ? null : new Invalid(
        RefusalCodes.SignatureRequired, "/signature",
        $"a write in the name of {agent} must be signed by that key (require_signatures); "
        + "add a signature, or use trefoil assert with --key");

    /// <summary>Refuses an anonymous review of a claim that has an author.</summary>
    public Invalid? CheckReviewer(AssertionReader reader, PostedStep step) =>
        IsRequired && step.Agent.IsAnonymous && reader.Claim(step.Id) is { Agent.IsAnonymous: false }
            ? new Invalid(RefusalCodes.SignatureRequired, "/agent",
                $"{step.Id} has an author, so its reviews must be signed (require_signatures); "
                + "add agent, signedAt and signature, or use trefoil assert review with --key")
            : null;

    /// <summary>Refuses a signed vote or review that is not newer than the stored one, unless it repeats it.</summary>
    /// <param name="reader">The store.</param>
    /// <param name="act">The record of the act; its time is ignored.</param>
    /// <param name="signedAtMs">Null if it is not signed.</param>
    /// <param name="repeated">The stored record if the act repeats it. A retry writes that again, with its time.</param>
    public static Invalid? CheckOrder(AssertionReader reader, Record act, long? signedAtMs, out Record? repeated)
    {
        repeated = null;
        var stored = signedAtMs is null ? null : reader.Find(act.Key);
        if (OrderOf(stored) is not { } at || at.PhysicalMs < signedAtMs)
        {
            return null;
        }

        repeated = At(act, at) == stored ? stored : null;
        return repeated is not null ? null : new Invalid(RefusalCodes.Superseded, "/signedAt",
            $"it was signed at {signedAtMs}, and the one it would replace was accepted at {at.PhysicalMs}; "
            + "sign it again with a later time");
    }

    /// <summary>Dates a vote or review no earlier than its signature, in case the signer's clock is ahead.</summary>
    public static Record NotBefore(Record act, long? signedAtMs) =>
        OrderOf(act) is { } at && signedAtMs is { } ms && at.PhysicalMs < ms ? At(act, at with { PhysicalMs = ms }) : act;

    /// <summary>The time of a record of which the last one counts; null for the other kinds.</summary>
    private static HybridTime? OrderOf(Record? record) => record switch
    {
        Record.Vote vote => vote.At,
        Record.LifecycleEvent step => step.At,
        _ => null,
    };

    private static Record At(Record act, HybridTime at) =>
        act is Record.Vote vote ? vote with { At = at } : (Record.LifecycleEvent)act with { At = at };
}
