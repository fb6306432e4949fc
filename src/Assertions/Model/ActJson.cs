using System.Text;
using System.Text.Json;

namespace Trefoil.Assertions.Model;

/// <summary>Reads what agents do to assertions: votes, retractions, steps of the lifecycle. Refusals are as precise as those of assertions.</summary>
/// <remarks>A signature that is given is verified.</remarks>
internal static class ActJson
{
    /// <summary>Longest body, in bytes.</summary>
    public const int MaxBytes = 4096;

    private static readonly FieldTable VoteFields = new(2, "id", "value", "agent", "signedAt", "signature");

    private static readonly FieldTable RetractionFields = new(1, "id", "agent", "signedAt", "signature");

    private static readonly FieldTable RemovalFields = new(1, "id");

    private static readonly FieldTable StepFields = new(2, "id", "state", "agent", "signedAt", "signature");

    public static Invalid? TryReadVote(ReadOnlySpan<byte> utf8, out PostedVote? vote) => TryRead(
        utf8, VoteFields, read => new PostedVote(read.Id, read.Agent, read.ValuePpm) { SignedAtMs = read.SignedAtMs },
        ActMessage.Of, out vote);

    public static Invalid? TryReadRetraction(ReadOnlySpan<byte> utf8, out PostedRetraction? retraction) => TryRead(
        utf8, RetractionFields, read => new PostedRetraction(read.Id, read.Agent) { SignedAtMs = read.SignedAtMs },
        ActMessage.Of, out retraction);

    public static Invalid? TryReadRemoval(ReadOnlySpan<byte> utf8, out PostedRemoval? removal) =>
        TryRead(utf8, RemovalFields, read => new PostedRemoval(read.Id), messageOf: null, out removal);

    public static Invalid? TryReadStep(ReadOnlySpan<byte> utf8, out PostedStep? step) => TryRead(
        utf8, StepFields, read => new PostedStep(read.Id, read.Agent, read.State) { SignedAtMs = read.SignedAtMs },
        ActMessage.Of, out step);

    private static Invalid? TryRead<T>(
        ReadOnlySpan<byte> utf8, FieldTable table, Func<Act, T> make, Func<T, byte[]>? messageOf, out T? made)
        where T : class
    {
        made = null;
        var invalid = JsonBody.Read(utf8, MaxBytes, (ref JsonFields fields, out Act read) => Read(ref fields, table, out read), out Act act);
        if (invalid is null && act.Agent == AgentKey.Administrator)
        {
            invalid = new Invalid(InvalidCodes.ReservedAgent, "/agent", $"{act.Agent} marks an administrator's acts and is not a valid agent key");
        }

        if (invalid is null && (act.SignedAtMs is not null || !act.Signature.IsEmpty))
        {
            invalid = Verify(act, messageOf!(make(act)));
        }

        made = invalid is null ? make(act) : null;
        return invalid;
    }

    private static Invalid? Verify(Act act, byte[] message) =>
        act.Signature.IsEmpty ? new Invalid(InvalidCodes.MissingField, "/signature", "signedAt needs a signature")
        : act.SignedAtMs is null
            ? new Invalid(InvalidCodes.MissingField, "/signedAt", "a signature needs signedAt, in ms since 1970")
        : act.Agent.IsAnonymous
            ? new Invalid(InvalidCodes.SignatureWithoutAgent, "/agent", "a signature needs the agent's public key beside it")
        : Ed25519.Verify(act.Agent, act.Signature.Span, message) == SignatureCheck.Valid ? null
        : Ed25519.Refusal(act.Agent, $"'{Encoding.ASCII.GetString(message)}'");

    private static Invalid? Read(ref JsonFields fields, FieldTable table, out Act read)
    {
        read = default;
        if (fields.Begin("one JSON object") is { } other)
        {
            return other;
        }

        for (var given = 0; ;)
        {
            var invalid = fields.NextField(table, "", ref given, out var index);
            if (invalid is not null || index < 0)
            {
                return invalid ?? fields.End();
            }

            var field = table.Paths[index];
            invalid = field switch
            {
                "/id" => fields.Id(field, out read.Id),
                "/agent" => fields.Agent(field, out read.Agent),
                "/state" => fields.State(field, out read.State),
                "/signedAt" => Time(fields, field, out read.SignedAtMs),
                "/signature" => fields.Hex(field, Ed25519.SignatureSize, Ed25519.SignatureSize, out read.Signature),
                _ => Value(fields, field, out read.ValuePpm),
            };
            if (invalid is not null)
            {
                return invalid;
            }
        }
    }

    internal static Invalid? Value(in JsonFields fields, string field, out int ppm)
    {
        ppm = 0;
        return fields.Json.TokenType != JsonTokenType.Number ? fields.Wrong(field, "a number from -1 to 1")
            : fields.Json.TryGetDecimal(out var value) && Ppm.TryFrom(value, Ppm.One, out ppm) ? null
            : new Invalid(InvalidCodes.VoteOutOfRange, field, $"a vote lies between -1 and 1, this is {fields.Digits()}");
    }

    private static Invalid? Time(in JsonFields fields, string field, out long? ms)
    {
        var invalid = fields.Integer(field, out var value);
        ms = value;
        return invalid;
    }

    private struct Act
    {
        public AssertionId Id;
        public AgentKey Agent;
        public Lifecycle State;
        public int ValuePpm;
        public long? SignedAtMs;
        public ReadOnlyMemory<byte> Signature;
    }
}
