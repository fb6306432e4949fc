using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Engine;

/// <summary>What can be done with assertions: what becomes of a post, and every way of asking. HTTP calls it, and so can the simulator.</summary>
/// <remarks>
/// Synchronous, without a clock, a task or a lock: readings of clocks come in, records to store go out. Reads work on one
/// <see cref="AssertionReader"/>, so that the parts of an answer fit each other.
/// </remarks>
internal static partial class AssertionEngine
{
    /// <summary>The records that a post comes to, added to <paramref name="records"/>: the claim first, then its signature if it has one.</summary>
    public static void Post(PostedAssertion posted, HybridTime at, List<Record> records)
    {
        records.Add(new Record.Claim(posted.Id, at, posted.Canonical));
        if (!posted.Signature.IsEmpty)
        {
            records.Add(new Record.Signature(posted.Id, posted.Assertion.Agent, posted.Signature));
        }
    }

    /// <summary>What is known of an assertion; or the refusal, if nothing is or its content is gone.</summary>
    public static Invalid? Find(AssertionReader reader, AssertionId id, out ClaimState? state)
    {
        state = reader.State(id);
        return state is not null ? null : Missing(reader, id);
    }

    /// <summary>As <see cref="Find"/>, for a claim that was just posted. If it is redacted, the refusal has the
    /// remedy.</summary>
    internal static Invalid? FindPosted(AssertionReader reader, AssertionId id, out ClaimState? state)
    {
        var refusal = Find(reader, id, out state);
        return refusal is { Code: RefusalCodes.Redacted }
            ? refusal with { Reason = $"{refusal.Reason}; to state it again, give the claim a new nonce" }
            : refusal;
    }

    /// <summary>What was asserted; or the refusal, as of <see cref="Find"/>. What happened to it since is not read.</summary>
    public static Invalid? FindClaim(AssertionReader reader, AssertionId id, out Assertion? claim)
    {
        claim = reader.Claim(id);
        return claim is not null ? null : Missing(reader, id);
    }

    /// <summary>Whether a vote can be taken: of so many agents and no more, since whoever reads the assertion reads all its votes.</summary>
    /// <remarks>Votes that wait for the disk are not counted, and those from other nodes are merged whatever their number.</remarks>
    public static Invalid? Check(AssertionReader reader, PostedVote vote) => Check(reader, vote, EngineLimits.Default);

    /// <summary>As <see cref="Check(AssertionReader, PostedVote)"/>, with other limits.</summary>
    public static Invalid? Check(AssertionReader reader, PostedVote vote, EngineLimits limits)
    {
        if (FindClaim(reader, vote.Id, out _) is { } invalid)
        {
            return invalid;
        }

        return reader.Find(new RecordKey(vote.Id, RecordKind.Vote, vote.Agent)) is not null || reader.CountVotes(vote.Id, limits.Voters) < limits.Voters
            ? null
            : new Invalid(RefusalCodes.TooManyVotes, "/agent", $"{limits.Voters} agents have voted on {vote.Id}, which is the limit; only they can still vote");
    }

    /// <summary>Whether a step of the review can be taken.</summary>
    public static Invalid? Check(AssertionReader reader, PostedStep step)
    {
        return FindClaim(reader, step.Id, out _);
    }

    /// <summary>Whether a retraction can be taken: by the author. One by anybody else would be kept and never count.</summary>
    public static Invalid? Check(AssertionReader reader, PostedRetraction retraction)
    {
        return FindClaim(reader, retraction.Id, out var claim) ?? (claim!.Agent == retraction.Agent
            ? null
            : new Invalid(RefusalCodes.NotTheAuthor, "/agent", $"{retraction.Id} was asserted by {Name(claim.Agent)}, not by {Name(retraction.Agent)}"));
    }

    /// <summary>Whether an administrator can retract it: there is content to take back.</summary>
    public static Invalid? CheckRetraction(AssertionReader reader, PostedRemoval removal)
    {
        return FindClaim(reader, removal.Id, out _);
    }

    /// <summary>Whether an administrator can redact it: it is known, its content perhaps gone already.</summary>
    public static Invalid? CheckRedaction(AssertionReader reader, PostedRemoval removal)
    {
        return Missing(reader, removal.Id) is { Code: RefusalCodes.UnknownAssertion } unknown ? unknown : null;
    }

    /// <summary>The record of a vote that was checked.</summary>
    public static Record RecordOf(PostedVote vote, HybridTime at)
    {
        return new Record.Vote(vote.Id, vote.Agent, vote.ValuePpm, at);
    }

    /// <summary>The record of a retraction that was checked.</summary>
    public static Record RecordOf(PostedRetraction retraction, HybridTime at)
    {
        return new Record.Retraction(retraction.Id, retraction.Agent, at);
    }

    /// <summary>The record of an administrator's retraction that was checked.</summary>
    public static Record RetractionOf(PostedRemoval removal, HybridTime at)
    {
        return new Record.Retraction(removal.Id, AgentKey.Administrator, at);
    }

    /// <summary>The record of a redaction that was checked.</summary>
    public static Record RedactionOf(PostedRemoval removal, HybridTime at)
    {
        return new Record.Redaction(removal.Id, at);
    }

    /// <summary>The record of a step that was checked.</summary>
    public static Record RecordOf(PostedStep step, HybridTime at)
    {
        return new Record.LifecycleEvent(step.Id, step.State, at, step.Agent);
    }

    /// <summary>Why there is no content. Of a redaction every node hears, also one that never had the assertion.</summary>
    private static Invalid Missing(AssertionReader reader, AssertionId id) =>
        reader.Contains(id) || reader.Find(new RecordKey(id, RecordKind.Redaction)) is not null
            ? new Invalid(RefusalCodes.Redacted, "/id", $"the content of {id} was permanently removed")
            : Unknown(id);

    internal static Invalid Unknown(AssertionId id) =>
        new(RefusalCodes.UnknownAssertion, "/id", $"assertion {id} was not found");

    private static string Name(AgentKey agent) => agent.IsAnonymous ? "the anonymous agent" : agent.ToString();
}
