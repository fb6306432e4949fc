using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Trefoil.Rpc;

/// <summary>Proves that a call comes from someone who knows the cluster's secret: HMAC-SHA256 over path and message, in the header <see cref="Header"/>.</summary>
/// <remarks>
/// It proves who wrote the request, not that it is fresh: what members ask each other may be repeated without harm. Answers are not proven, and nothing is
/// hidden; TLS is for that. Thread-safe.
/// </remarks>
internal sealed class CallProof
{
    /// <summary>The header; its value is in Base64.</summary>
    public const string Header = "trefoil-proof";

    private readonly byte[]?[] _keys; // null stands for no secret
    private readonly Func<byte[]?> _password;

    /// <param name="secrets">The first proves, and each is accepted.</param>
    /// <param name="password">The digest of <c>requirepass</c>, if set. It takes the place of an empty secret.</param>
    public CallProof(IReadOnlyList<string> secrets, Func<byte[]?> password)
    {
        _keys = [.. secrets.Select(secret => secret.Length == 0 ? null : KeyOf(Encoding.UTF8.GetBytes(secret)))];
        (_password, AcceptsNoSecret) = (password, _keys.Contains(null));
    }

    /// <summary>True if nodes without a secret can be members.</summary>
    internal bool AcceptsNoSecret { get; }

    private byte[]? PasswordKey => _password() is { } digest ? KeyOf(digest) : null;

    /// <summary>The value of the header; null if there is no secret.</summary>
    /// <param name="path">Of the method.</param>
    /// <param name="message">The request as it is sent, without what stands before it.</param>
    public string? Of(string path, in ReadOnlySequence<byte> message) =>
        (_keys[0] ?? PasswordKey) is { } key ? Of(key, path, message) : null;

    /// <summary>Whether a request brings its proof; always if there is no secret.</summary>
    public bool Holds(string path, in ReadOnlySequence<byte> message, string? shown) =>
        (AcceptsNoSecret && _password() is null) || Proves(path, message, shown);

    /// <summary>Whether the header was made with an accepted secret.</summary>
    internal bool Proves(string path, in ReadOnlySequence<byte> message, string? shown)
    {
        foreach (var accepted in _keys)
        {
            if (shown is not null && (accepted ?? PasswordKey) is { } key && CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes(Of(key, path, message)), Encoding.UTF8.GetBytes(shown)))
            {
                return true;
            }
        }

        return false;
    }

    private static byte[] KeyOf(byte[] secret) => HMACSHA256.HashData(secret, "trefoil call"u8);

    private static string Of(byte[] key, string path, in ReadOnlySequence<byte> message)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
        hash.AppendData(Encoding.UTF8.GetBytes(path + '\0'));
        foreach (var part in message)
        {
            hash.AppendData(part.Span);
        }

        return Convert.ToBase64String(hash.GetHashAndReset());
    }
}
