using System.Runtime.InteropServices;
using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Export;

/// <summary>Reads the lines of an export: a claim whose member <c>history</c> lists its records with their
/// times.</summary>
/// <remarks>Each entry has the <c>event</c> and the members of the feed. The first is the claim's own.</remarks>
internal static class ClaimHistory
{
    public const string Field = "/history";

    private static readonly FieldTable Members = new(1, "event", "hlc", "agent", "value", "state", "signature");

    private static readonly Invalid NoBeginning = new(
        InvalidCodes.MissingField, Field, "a history begins with the event claim, and has only one of that kind");

    /// <summary>Reads a claim and, if it has a history, all its records. Otherwise those are null.</summary>
    public static Invalid? TryRead(
        ReadOnlySpan<byte> line, ByteWriter scratch, out PostedAssertion? posted, out List<Record>? records)
    {
        records = null;
        var invalid = AssertionJson.TryRead(line, scratch, out posted);
        if (invalid is not { Code: InvalidCodes.UnknownField, Field: Field })
        {
            return invalid;
        }

        if (!TrySplit(line, out var claim, out var history))
        {
            return new(InvalidCodes.MalformedJson, Field, "the history, or what follows it, is not JSON");
        }

        return AssertionJson.TryRead(claim, scratch, out posted) ?? ReadEvents(history, posted!, out records);
    }

    /// <summary>Takes the history out of a line. False if it has none, or is no JSON object.</summary>
    public static bool TrySplit(ReadOnlySpan<byte> line, out byte[] claim, out JsonElement history)
    {
        (claim, history) = ([], default);
        var reader = new Utf8JsonReader(line);
        try
        {
            reader.Read();
            var end = (int)reader.BytesConsumed;
            for (var isFirst = true; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; isFirst = false)
            {
                if (reader.ValueTextEquals("history"u8))
                {
                    history = JsonElement.ParseValue(ref reader);
                    var valueEnd = (int)reader.BytesConsumed;
                    reader.Read();
                    claim = [.. line[..end], .. line[(isFirst ? (int)reader.TokenStartIndex : valueEnd)..]];
                    return true;
                }

                reader.Skip();
                end = (int)reader.BytesConsumed;
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The reader of claims says what is wrong.
        }

        return false;
    }

    /// <summary>Whether a claim no longer counts, because of what its history says.</summary>
    public static bool IsWithdrawn(List<Record> records)
    {
        var merged = new ClaimRecords();
        records.ForEach(record => merged.Add(record));
        return merged.Fold() is { IsRetracted: true } or { Event.State: Lifecycle.Rejected };
    }

    private static Invalid? ReadEvents(JsonElement history, PostedAssertion posted, out List<Record>? records)
    {
        records = null;
        if (history.ValueKind != JsonValueKind.Array)
        {
            return new(InvalidCodes.WrongType, Field, "an array of events is needed");
        }

        List<Record> read = [];
        foreach (var entry in history.EnumerateArray())
        {
            var text = JsonMarshal.GetRawUtf8Value(entry);
            Record? record = null;
            var invalid = JsonBody.Read(text, ActJson.MaxBytes, ReadEvent, out Entry said)
                ?? RecordOf(said, posted, out record);
            if (invalid is not null)
            {
                return invalid with { Field = $"{Field}/{read.Count}{invalid.Field}" };
            }

            read.Add(record!);
        }

        if (read.FindLastIndex(record => record is Record.Claim) != 0)
        {
            return NoBeginning;
        }

        records = [];
        AssertionEngine.Post(posted, ((Record.Claim)read[0]).Ingested, records);
        records.AddRange(read.Skip(1));
        return null;
    }

    private static Invalid? RecordOf(Entry said, PostedAssertion posted, out Record? record)
    {
        record = (said.Event.ToString(), said.At, said.Agent) switch
        {
            ("claim", { } at, _) => new Record.Claim(posted.Id, at, posted.Canonical),
            ("vote", { } at, { } agent) when said.ValuePpm is { } value => new Record.Vote(posted.Id, agent, value, at),
            ("retraction", { } at, { } agent) => new Record.Retraction(posted.Id, agent, at),
            ("lifecycle", { } at, { } agent) when said.State is { } state =>
                new Record.LifecycleEvent(posted.Id, state, at, agent),
            ("signature", _, { } agent) when !said.Signature.IsEmpty =>
                new Record.Signature(posted.Id, agent, said.Signature),
            _ => null,
        };
        return record switch
        {
            null => new(InvalidCodes.MissingField, "", "an event is a claim (with hlc), vote (hlc, agent, value), "
                + "retraction (hlc, agent), lifecycle (hlc, agent, state) or signature (agent, signature)"),
            Record.Signature signed => Ed25519.Check(signed.Agent, signed.Bytes.Span, signed.Id),
            _ => null,
        };
    }

    private static Invalid? ReadEvent(ref JsonFields fields, out Entry said)
    {
        said = default;
        var invalid = fields.Begin("an event");
        for (var given = 0; invalid is null;)
        {
            invalid = fields.NextField(Members, "", ref given, out var index);
            if (invalid is not null || index < 0)
            {
                break;
            }

            invalid = ReadMember(ref fields, Members.Paths[index], ref said);
        }

        return invalid;
    }

    private static Invalid? ReadMember(ref JsonFields fields, string field, ref Entry said) => field switch
    {
        "/event" => fields.Text(field, out said.Event),
        "/hlc" => fields.Text(field, out var text) ?? ReadTime(text, out said.At),
        "/agent" => Keep(fields.Agent(field, out var agent), agent, out said.Agent),
        "/value" => Keep(ActJson.Value(fields, field, out var ppm), ppm, out said.ValuePpm),
        "/state" => Keep(fields.State(field, out var state), state, out said.State),
        _ => fields.Hex(field, Ed25519.SignatureSize, Ed25519.SignatureSize, out said.Signature),
    };

    private static Invalid? ReadTime(Utf8Text text, out HybridTime? at)
    {
        at = SessionToken.TryRead(text.ToString(), out var time) ? time : null;
        return at is null ? new(InvalidCodes.BadTime, "/hlc", "hlc is milliseconds-counter-node") : null;
    }

    private static Invalid? Keep<T>(Invalid? invalid, T value, out T? kept)
        where T : struct
    {
        kept = value;
        return invalid;
    }

    private struct Entry
    {
        public Utf8Text Event;
        public HybridTime? At;
        public AgentKey? Agent;
        public int? ValuePpm;
        public Lifecycle? State;
        public ReadOnlyMemory<byte> Signature;
    }
}
