using System.Security.Cryptography;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Trefoil.Claims;

/// <summary>An agent's Ed25519 private key.</summary>
public sealed class SigningKey
{
    private const int KeySize = 32;

    /// <summary>The DER encoding up to the seed (RFC 8410, section 7).</summary>
    private static readonly byte[] Prefix = Convert.FromHexString("302e020100300506032b657004220420");

    private readonly byte[] _seed;

    private SigningKey(byte[] seed)
    {
        var key = new byte[KeySize];
        Ed25519.GeneratePublicKey(seed, key);
        (_seed, Agent) = (seed, Convert.ToHexStringLower(key));
    }

    /// <summary>The public key, in hex.</summary>
    public string Agent { get; }

    /// <summary>Makes a new key.</summary>
    public static SigningKey Generate() => new(RandomNumberGenerator.GetBytes(KeySize));

    /// <summary>Reads the text of a file that <c>trefoil assert keygen</c> or OpenSSL has written.</summary>
    /// <exception cref="ArgumentException">It is no such key.</exception>
    public static SigningKey FromPem(string pem)
    {
        var der = PemEncoding.TryFind(pem, out var found) ? Convert.FromBase64String(pem[found.Base64Data]) : [];
        return der.Length == Prefix.Length + KeySize && der.AsSpan().StartsWith(Prefix)
            ? new(der[Prefix.Length..])
            : throw new ArgumentException(
                "not an unencrypted Ed25519 private key in PEM. Make one with `trefoil assert keygen FILE`.");
    }

    /// <summary>The key as PKCS #8 in PEM.</summary>
    public string ToPem() => PemEncoding.WriteString("PRIVATE KEY", [.. Prefix, .. _seed]) + "\n";

    /// <summary>The claim with this key as its agent, and with its signature.</summary>
    public Claim Sign(Claim claim)
    {
        ArgumentNullException.ThrowIfNull(claim);
        var own = claim with { Agent = Agent };
        return own with { Signature = Sign(ClaimCodec.IdOf(own)) };
    }

    internal string Sign(byte[] message)
    {
        var signature = new byte[Ed25519.SignatureSize];
        Ed25519.Sign(_seed, 0, message, 0, message.Length, signature, 0);
        return Convert.ToHexStringLower(signature);
    }

    internal static bool Verifies(string? agent, string? signature, byte[] message) =>
        agent?.Length == 2 * KeySize && signature?.Length == 2 * Ed25519.SignatureSize
        && (agent + signature).All(char.IsAsciiHexDigit)
        && Ed25519.Verify(
            Convert.FromHexString(signature), 0, Convert.FromHexString(agent), 0, message, 0, message.Length);
}
