using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Records;

/// <summary>What makes a record believable whoever sent it: checked on every receipt, not on every read from our own disk.</summary>
internal static class RecordRules
{
    /// <summary>A claim's body must hash to its id and be canonical; a signature must be one. Null if the record may be kept.</summary>
    public static Invalid? Check(Record record) => record switch
    {
        Record.Claim { Body.IsEmpty: true } => null, // redacted: the redaction is a record of its own
        Record.Claim claim => CheckBody(claim.Id, claim.Body),

        // Version 0.1.0 stored these, so repair must copy them. Anyone can forge one: verifying would prove nothing.
        Record.Signature { Bytes.Length: Ed25519.SignatureSize } weak when Ed25519.IsSmallOrder(weak.Agent) => null,
        Record.Signature signature => Ed25519.Check(signature.Agent, signature.Bytes.Span, signature.Id),

        // Learning again adds 1, and a store could not read back the last version that a long holds.
        Record.Learned { Version: > int.MaxValue } =>
            new Invalid(InvalidCodes.EncodingMalformed, "", "the model's version is out of range"),
        Record.Learned { Body.IsEmpty: false } model when !ReliabilityModel.TryDecode(model.Body.Span, out _) =>
            new Invalid(InvalidCodes.EncodingMalformed, "", "the model is malformed"),
        _ => null,
    };

    /// <summary>A body must hash to the id it is offered under, and be canonical.</summary>
    public static Invalid? CheckBody(AssertionId id, ReadOnlyMemory<byte> body) =>
        AssertionCodec.IdOf(body.Span) is var actual && actual != id
            ? new Invalid(InvalidCodes.HashMismatch, "/id", $"the content hashes to {actual}, not to {id}")
            : AssertionCodec.TryDecode(body, out _);
}
