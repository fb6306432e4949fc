namespace Trefoil.Assertions.Model;

/// <summary>The codes of <see cref="Invalid"/>. Published names: they stay, and each keeps its meaning.</summary>
internal static class InvalidCodes
{
    public const string MalformedJson = "malformed_json";
    public const string BodyTooLarge = "body_too_large";
    public const string BadUtf8 = "bad_utf8";
    public const string UnknownField = "unknown_field";
    public const string DuplicateField = "duplicate_field";
    public const string MissingField = "missing_field";
    public const string WrongType = "wrong_type";
    public const string PathEmptySegment = "path_empty_segment";
    public const string PathBadScheme = "path_bad_scheme";
    public const string ControlCharacter = "control_character";
    public const string TooLong = "too_long";
    public const string Empty = "empty";
    public const string NumberNotFinite = "number_not_finite";
    public const string IntegerOutOfRange = "integer_out_of_range";
    public const string ConfidenceOutOfRange = "confidence_out_of_range";
    public const string VoteOutOfRange = "vote_out_of_range";
    public const string ObjectShape = "object_shape";
    public const string UnknownName = "unknown_name";
    public const string BadHex = "bad_hex";
    public const string TooManyParents = "too_many_parents";
    public const string DuplicateParent = "duplicate_parent";
    public const string TimeOutOfRange = "time_out_of_range";
    public const string ValidityEmpty = "validity_empty";
    public const string HashMismatch = "hash_mismatch";
    public const string ReservedAgent = "reserved_agent";
    public const string SignatureWithoutAgent = "signature_without_agent";
    public const string SignatureWrong = "signature_wrong";
    public const string SignatureUncheckable = "signature_uncheckable";
    public const string EncodingVersion = "encoding_version";
    public const string EncodingMalformed = "encoding_malformed";
    public const string BadTime = "bad_time";
    public const string TrustOutOfRange = "trust_out_of_range";
    public const string TooMany = "too_many";

    /// <summary>Every code with its meaning, in the order of the documentation.</summary>
    public static IReadOnlyList<(string Code, string Meaning)> All { get; } =
    [
        (MalformedJson, "The body is not one JSON value, or is cut short."),
        (BodyTooLarge, "The request body is too large."),
        (BadUtf8, "A text is not valid UTF-8, or an escape names half a surrogate pair."),
        (UnknownField, "Unknown field."),
        (DuplicateField, "A field is given twice."),
        (MissingField, "A required field is missing."),
        (WrongType, "A field has the wrong JSON type."),
        (PathEmptySegment, "A concept path has an empty segment."),
        (PathBadScheme, "Invalid scheme: expected a letter, then letters, digits, + - or a dot, then ://."),
        (ControlCharacter, "A name has a character below U+0020, or U+007F."),
        (TooLong, "A text or value is too long."),
        (Empty, "A required text or value is empty."),
        (NumberNotFinite, "A number is NaN, infinite, or too large for a 64-bit float."),
        (IntegerOutOfRange, "A number is not a 64-bit integer."),
        (ConfidenceOutOfRange, "A confidence is below 0 or above 1."),
        (VoteOutOfRange, "A vote is below -1 or above 1."),
        (ObjectShape, "The object value is malformed."),
        (UnknownName, "A field has an unknown enum value."),
        (BadHex, "A field has invalid hex digits."),
        (TooManyParents, "More than 8 parents."),
        (DuplicateParent, "The same parent is linked twice."),
        (TimeOutOfRange, "A time is out of range."),
        (ValidityEmpty, "validFrom is not before validTo."),
        (HashMismatch, "The claimed id is not the hash of the content."),
        (ReservedAgent, "The agent key is reserved for administrators."),
        (SignatureWithoutAgent, "A signature requires an agent."),
        (SignatureWrong, "The signature does not match the agent and id."),
        (SignatureUncheckable, "This server cannot check signatures."),
        (EncodingVersion, "Unknown version of the canonical encoding."),
        (EncodingMalformed, "The encoding is not canonical."),
        (BadTime, "Invalid time format."),
        (TrustOutOfRange, "A trust in an agent is below 0 or above 1."),
        (TooMany, "A list has too many entries."),
    ];
}
