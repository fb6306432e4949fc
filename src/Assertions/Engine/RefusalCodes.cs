using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Engine;

/// <summary>Codes of refusals beyond those of malformed content (<see cref="InvalidCodes"/>). Published names: they stay, and each keeps its meaning.</summary>
internal static class RefusalCodes
{
    public const string UnknownAssertion = "unknown_assertion";
    public const string Redacted = "redacted";
    public const string NotTheAuthor = "not_the_author";
    public const string BadId = "bad_id";
    public const string UnknownParameter = "unknown_parameter";
    public const string DuplicateParameter = "duplicate_parameter";
    public const string MissingParameter = "missing_parameter";
    public const string BadParameter = "bad_parameter";
    public const string UnknownLens = "unknown_lens";
    public const string BadCursor = "bad_cursor";
    public const string CursorOfOtherQuery = "cursor_of_other_query";
    public const string TooManyClaims = "too_many_claims";
    public const string TooManyVotes = "too_many_votes";
    internal const string SignatureRequired = "signature_required";
    internal const string SignatureExpired = "signature_expired";
    internal const string Superseded = "superseded";
    internal const string NoModel = "no_model";

    /// <summary>Every code with its meaning, in the order of the documentation.</summary>
    public static IReadOnlyList<(string Code, string Meaning)> All { get; } =
    [
        (UnknownAssertion, "The assertion was not found."),
        (Redacted, "The assertion's content was removed."),
        (NotTheAuthor, "Only the author of an assertion may retract it."),
        (BadId, "Not an id: 64 hex digits."),
        (UnknownParameter, "Unknown query parameter."),
        (DuplicateParameter, "A query parameter is given twice."),
        (MissingParameter, "A required query parameter is missing."),
        (BadParameter, "A query parameter has an invalid value."),
        (UnknownLens, "Unknown lens."),
        (BadCursor, "The cursor is invalid."),
        (CursorOfOtherQuery, "The cursor belongs to a query with other parameters."),
        (TooManyClaims, "The query matches too many claims."),
        (TooManyVotes, "The assertion has reached its limit of voters."),
        (SignatureRequired, "The write must be signed."),
        (SignatureExpired, "The time of the signature is too far from the node's clock."),
        (Superseded, "A vote or review was accepted after this one was signed."),
        (NoModel, "No reliability model was learned for this."),
    ];
}
