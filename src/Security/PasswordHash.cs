using System.Globalization;
using System.Security.Cryptography;

namespace Trefoil.Security;

/// <summary>The stored form of a password: <c>$pbkdf2$iterations$salt$hash</c>, in hex.</summary>
/// <remarks>Its input is the password's SHA-256, so that Redis' <c>#hash</c> rules can be salted too.</remarks>
internal static class PasswordHash
{
    public const string Prefix = "$pbkdf2$";

    private const int Iterations = 600_000;
    private const int MaxIterations = 2_000_000;
    private const int SaltBytes = 16;

    private static readonly byte[] Unmatched = RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes);

    public static string Of(ReadOnlySpan<byte> sha256)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return Write(Iterations, salt, Derive(sha256, salt, Iterations));
    }

    /// <summary>Matches no password, and takes as long to check as any other with so many iterations.</summary>
    public static string Decoy(int iterations) => Write(iterations, new byte[SaltBytes], Unmatched);

    public static int IterationsOf(string stored) => Read(stored)?.Iterations ?? 0;

    public static bool IsValid(string stored) => Read(stored) is not null;

    /// <summary>Takes a tenth of a second or more.</summary>
    public static bool Matches(string stored, ReadOnlySpan<byte> sha256) =>
        Read(stored) is var (iterations, salt, hash)
        && CryptographicOperations.FixedTimeEquals(Derive(sha256, salt, iterations), hash);

    /// <summary>The bytes of so many pairs of hex digits; null for any other text.</summary>
    public static byte[]? Hex(string text, int bytes) =>
        text.Length == 2 * bytes && text.All(char.IsAsciiHexDigitLower) ? Convert.FromHexString(text) : null;

    private static string Write(int iterations, byte[] salt, byte[] hash) =>
        $"{Prefix}{iterations}${Convert.ToHexStringLower(salt)}${Convert.ToHexStringLower(hash)}";

    private static (int Iterations, byte[] Salt, byte[] Hash)? Read(string stored) =>
        stored.Split('$') is ["", "pbkdf2", var count, var saltText, var hashText]
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
        && iterations is > 0 and <= MaxIterations
        && Hex(saltText, SaltBytes) is { } salt && Hex(hashText, SHA256.HashSizeInBytes) is { } hash
            ? (iterations, salt, hash)
            : null;

    private static byte[] Derive(ReadOnlySpan<byte> sha256, byte[] salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(sha256, salt, iterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);
}
