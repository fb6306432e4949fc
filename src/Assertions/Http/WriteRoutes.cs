using System.Text.Json;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>What changes something: assertions, votes, retractions, steps of a review.</summary>
internal sealed class WriteRoutes(AssertionService service, AssertionCluster cluster)
{
    private readonly ContentRouting _content = new(cluster);
    private readonly ClaimSearch _search = new(cluster, service);

    public async Task PostAsync(Exchange exchange)
    {
        if (ContentRouting.AckOf(exchange, out var level) is { } hopeless)
        {
            await exchange.RefuseAsync(hopeless);
            return;
        }

        if (await exchange.BodyAsync(AssertionJson.MaxBytes, InvalidCodes.BodyTooLarge) is not { } body)
        {
            return;
        }

        if ((AssertionJson.TryRead(body.Span, out var posted) ?? service.Check(posted!)
            ?? ClaimRights.OnSubject(exchange, posted!.Assertion.Subject.Span)) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        var subject = posted!.Assertion.Subject;
        if (await _content.PassOnAsync(exchange, subject, body))
        {
            return;
        }

        var write = new RangeWrite(exchange.Map.RangeOf(subject.Span), (clock, records) => AssertionEngine.Post(posted, clock(), records));
        if (await StoreAsync(exchange, level, write) is { } outcome)
        {
            await AnswerAsync(exchange, posted, outcome, write);
        }
    }

    public Task VoteAsync(Exchange exchange) => ActAsync<PostedVote>(
        exchange, ActJson.TryReadVote, vote => vote.Id, AssertionEngine.Check, AssertionEngine.RecordOf,
        (json, vote) =>
        {
            json.WriteString("id", vote.Id.ToString());
            json.WriteNumber("value", Ppm.ToDecimal(vote.ValuePpm));
        },
        signerOf: vote => (vote.Agent, vote.SignedAtMs));

    public Task RetractAsync(Exchange exchange) => ActAsync<PostedRetraction>(
        exchange, ActJson.TryReadRetraction, retraction => retraction.Id, AssertionEngine.Check, AssertionEngine.RecordOf,
        (json, retraction) => json.WriteString("id", retraction.Id.ToString()),
        signerOf: retraction => (retraction.Agent, retraction.SignedAtMs));

    public Task StepAsync(Exchange exchange) => ActAsync<PostedStep>(
        exchange, ActJson.TryReadStep, step => step.Id, CheckStep, AssertionEngine.RecordOf,
        (json, step) =>
        {
            json.WriteString("id", step.Id.ToString());
            json.WriteString("state", Lifecycles.NameOf(step.State));
        },
        signerOf: step => (step.Agent, step.SignedAtMs));

    public Task RetractForAllAsync(Exchange exchange) => ActAsync<PostedRemoval>(
        exchange, ActJson.TryReadRemoval, removal => removal.Id, AssertionEngine.CheckRetraction, AssertionEngine.RetractionOf,
        (json, removal) => json.WriteString("id", removal.Id.ToString()));

    public Task RedactAsync(Exchange exchange) => ActAsync<PostedRemoval>(
        exchange, ActJson.TryReadRemoval, removal => removal.Id, AssertionEngine.CheckRedaction, AssertionEngine.RedactionOf,
        (json, removal) => json.WriteString("id", removal.Id.ToString()), isForAll: true);

    private delegate Invalid? Reading<T>(ReadOnlySpan<byte> utf8, out T? posted);

    private Invalid? CheckStep(AssertionReader reader, PostedStep step) =>
        AssertionEngine.Check(reader, step) ?? service.Signatures.CheckReviewer(reader, step);

    private async Task ActAsync<T>(
        Exchange exchange, Reading<T> read, Func<T, AssertionId> idOf, Func<AssertionReader, T, Invalid?> check, Func<T, HybridTime, Record> recordOf,
        Action<Utf8JsonWriter, T> answer, bool isForAll = false, Func<T, (AgentKey, long?)>? signerOf = null)
        where T : class
    {
        if (await exchange.BodyAsync(ActJson.MaxBytes, InvalidCodes.BodyTooLarge) is not { } body)
        {
            return;
        }

        var invalid = read(body.Span, out var posted);
        var (agent, signedAtMs) = invalid is null && signerOf is not null ? signerOf(posted!) : default;
        invalid ??= service.Signatures.Check(agent, signedAtMs, service.NowMs);
        var subject = (ConceptPath?)null;
        Record? repeated = null;
        Record[] basis = [];
        if (invalid is null)
        {
            // An act lives where its claim is.
            (subject, invalid) = exchange.Map.IsAlone ? default : await _search.SubjectOfAsync(exchange, idOf(posted!));
            invalid ??= ClaimRights.OnClaim(exchange, idOf(posted!), subject);
            if (invalid is null && subject is { } known && await _content.PassOnAsync(exchange, known, body))
            {
                return;
            }

            using var reader = service.Read();
            invalid ??= ClaimRights.OnClaim(exchange, idOf(posted!), reader) ?? check(reader, posted!)
                ?? SignaturePolicy.CheckOrder(reader, recordOf(posted!, default), signedAtMs, out repeated);
            basis = reader.BasisOf(recordOf(posted!, default));
        }

        if (invalid is not null)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        var range = subject is { } about ? exchange.Map.RangeOf(about.Span) : null;
        Record Make(HybridTime at) => repeated ?? SignaturePolicy.NotBefore(recordOf(posted!, at), signedAtMs);
        var write = new RangeWrite(range, (clock, records) => records.AddRange([Make(clock()), .. basis]))
        {
            IsForAll = isForAll,
            IsRemoval = recordOf(posted!, default) is Record.Retraction or Record.Redaction,
        };
        if (await StoreAsync(exchange, AckLevel.Quorum, write) is not { } outcome)
        {
            return;
        }

        var came = ((PostResult.Stored)outcome.Result).Outcomes[0];
        await exchange.AnswerAsync(came == RecordOutcome.Created ? 201 : 200, json =>
        {
            answer(json, posted!);
            json.WriteBoolean("changed", came != RecordOutcome.Unchanged);
            WriteStored(json, write, outcome.At, isRetracted: false);
        });
    }

    /// <summary>Stores one write; null, and the problem is answered, if it is not stored often enough.</summary>
    private async Task<WriteOutcome?> StoreAsync(Exchange exchange, AckLevel level, RangeWrite write)
    {
        var (refusal, outcome) = await _content.StoreAsync(exchange, level, [write]);
        refusal ??= write.IsEnough ? null : ContentRouting.Missing(level, write);
        if (refusal is not null)
        {
            await exchange.RefuseAsync(refusal);
        }

        return refusal is null ? outcome : null;
    }

    private async Task AnswerAsync(Exchange exchange, PostedAssertion posted, WriteOutcome outcome, RangeWrite write)
    {
        var created = ((PostResult.Stored)outcome.Result).Outcomes[0] == RecordOutcome.Created;
        ClaimState? known;
        Invalid? gone;
        bool isReplaced;
        using (var reader = service.Read())
        {
            gone = AssertionEngine.FindPosted(reader, posted.Id, out known);
            var mayBeOld = !created || posted.Assertion.SetAtMicros is not null;
            isReplaced = mayBeOld && known is not null && KeyRead.IsReplaced(reader, known);
        }

        if (gone is not null)
        {
            await exchange.RefuseAsync(gone);
            return;
        }

        exchange.Context.Response.Headers.Location = "/v1/assertions/" + posted.Id;
        await exchange.AnswerAsync(created ? 201 : 200, json =>
        {
            json.WriteString("id", posted.Id.ToString());
            json.WriteBoolean("created", created);
            if (isReplaced)
            {
                json.WriteBoolean("replaced", true);
            }

            WriteStored(json, write, created && !write.IsRepeated ? outcome.At : known!.Ingested, known!.IsRetracted);
        });
    }

    /// <summary>
    /// The end of the answer to a write into a range. It says so if reads may miss the write for now.
    /// </summary>
    public static void WriteStored(Utf8JsonWriter json, RangeWrite write, HybridTime accepted, bool isRetracted)
    {
        WriteStored(json, write.Copies, accepted, isRetracted);
        if (write.LacksQuorum)
        {
            json.WriteBoolean("quorum", false);
        }
    }

    /// <summary>What every answer to a write ends with: when it was first accepted, whether it is retracted, where durable copies are.</summary>
    public static void WriteStored(Utf8JsonWriter json, IReadOnlyList<NodeId> copies, HybridTime accepted, bool isRetracted)
    {
        json.WriteString("hlc", SessionToken.Write(accepted));
        if (isRetracted)
        {
            json.WriteBoolean("retracted", true);
        }

        json.WriteStartArray("copies");
        for (var i = 0; i < copies.Count; i++)
        {
            json.WriteStringValue(copies[i].ToString());
        }

        json.WriteEndArray();
    }
}
