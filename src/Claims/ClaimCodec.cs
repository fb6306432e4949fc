using System.Globalization;
using System.Text;
using Blake3;

namespace Trefoil.Claims;

/// <summary>The canonical body of a claim, and its hash.</summary>
internal static class ClaimCodec
{
    public static readonly string[] Types = ["Text", "Number", "Integer", "Boolean", "Reference"];

    public static readonly string[] Classes =
        ["Regulatory", "PeerReviewed", "Observational", "Expert", "Community", "Anecdotal"];

    public static readonly string[] States = ["Proposed", "UnderReview", "Approved", "Deprecated", "Rejected"];

    private static readonly string[] Links = ["refines", "refutes", "supersedes"];
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    public static byte[] IdOf(Claim claim)
    {
        byte[][] fields =
        [
            Text(claim.Subject), Text(claim.Predicate), Value(claim.Value),
            Integer(Millionths(claim.Confidence, 0, "confidence"))[..4],
            Name(claim.SourceClass, Classes, "sourceClass"),
            Hex(claim.SourceHash ?? "", "sourceHash"), Text(claim.SourceUri ?? ""),
            claim.Agent is null ? new byte[32] : Hex(claim.Agent, "agent"),
            Integer(claim.AssertedAt), Integer(claim.ValidFrom), Integer(claim.ValidTo),
            [
                .. claim.Parents.OrderBy(parent => parent.Id, StringComparer.OrdinalIgnoreCase)
                    .SelectMany(parent =>
                        Hex(parent.Id, "a parent's id").Concat(Name(parent.Kind, Links, "a parent's kind"))),
            ],
            Name(claim.Lifecycle, States, "lifecycle"), Text(claim.Nonce ?? ""),
        ];
        using var body = new MemoryStream();
        using var writer = new BinaryWriter(body);
        writer.Write("trefoil.assertion.v1\0"u8);
        writer.Write((byte)(claim.SetAt is null ? 1 : 2));
        foreach (var field in claim.SetAt is null ? fields : [.. fields, Integer(claim.SetAt)])
        {
            writer.Write7BitEncodedInt(field.Length);
            writer.Write(field);
        }

        return Hasher.Hash(body.ToArray()).AsSpan().ToArray();
    }

    /// <summary>Rounds the decimal digits, as the server does.</summary>
    public static int Millionths(double share, int least, string name) => share >= least && share <= 1
        ? (int)Math.Round(DigitsOf(share) * 1_000_000, MidpointRounding.AwayFromZero)
        : throw new ArgumentException($"{name} must be a number from {least} to 1, not {share}");

    /// <summary>The shortest digits that stand for the number, as in JSON. A cast would expand its binary value.</summary>
    public static decimal DigitsOf(double number) =>
        decimal.Parse(number.ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>The name's number; nothing for null.</summary>
    public static byte[] Name(string? name, string[] names, string field) => name is null ? []
        : Array.IndexOf(names, name) is >= 0 and var index ? [(byte)index]
        : throw new ArgumentException($"{field} must be one of {string.Join(", ", names)}, not '{name}'");

    public static byte[] Hex(string text, string field) => text.Length % 2 == 0 && text.All(char.IsAsciiHexDigit)
        ? Convert.FromHexString(text)
        : throw new ArgumentException($"{field} must be pairs of hex digits, not '{text}'");

    private static byte[] Text(string text) => Strict.GetBytes(text);

    private static byte[] Integer(long? number) =>
        number is { } given ? [.. Enumerable.Range(0, 8).Select(i => (byte)(given >> (8 * i)))] : [];

    private static byte[] Value(ClaimValue value) =>
    [
        .. Name(value.Type, Types, "type"),
        .. value.Value switch
        {
            double number when double.IsFinite(number) => Integer(BitConverter.DoubleToInt64Bits(number)),
            long integer => Integer(integer),
            bool truth => [truth ? (byte)1 : (byte)0],
            string text => Text(text),
            _ => throw new ArgumentException($"a value must be a text or a finite number, not '{value}'"),
        },
    ];
}
