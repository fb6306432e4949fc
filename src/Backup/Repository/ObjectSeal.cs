using System.Security.Cryptography;
using System.Text;

namespace Trefoil.Backup.Repository;

/// <summary>An encrypted object: the format, a salt, the AES-256-GCM ciphertext and tag, and a checksum.</summary>
/// <remarks>
/// Each object has its own AES key, which HKDF derives from the format and the random salt, so the nonce can be zero.
/// The name is the associated data. The first byte and the checksum are those of an <see cref="Envelope"/>: they tell
/// damage from a wrong key, and make older releases report a newer format.
/// </remarks>
internal static class ObjectSeal
{
    /// <summary>Encrypted formats count from here, and plain ones from 1.</summary>
    public const byte Format = 101;

    public const int KeyBytes = 32;
    public const int Overhead = HeadBytes + TagBytes + ChecksumBytes;

    private const int HeadBytes = 1 + 32;
    private const int TagBytes = 16;
    private const int ChecksumBytes = Primitives.Blake3.HashSize;

    private static readonly byte[] Nonce = new byte[12];

    public static byte[] Seal(ReadOnlySpan<byte> key, string name, ReadOnlySpan<byte> content)
    {
        var stored = new byte[content.Length + Overhead];
        var head = stored.AsSpan(0, HeadBytes);
        head[0] = Format;
        RandomNumberGenerator.Fill(head[1..]);
        using var aes = CipherOf(key, head);
        var body = stored.AsSpan(HeadBytes..^ChecksumBytes);
        aes.Encrypt(Nonce, content, body[..^TagBytes], body[^TagBytes..], Encoding.UTF8.GetBytes(name));
        Primitives.Blake3.Hash(stored.AsSpan(..^ChecksumBytes), stored.AsSpan(^ChecksumBytes));
        return stored;
    }

    public static bool IsSealed(ReadOnlySpan<byte> stored) => stored is [Format, ..] && Envelope.IsIntact(stored);

    /// <summary>Null if the object is whole, but was not sealed with this key under this name.</summary>
    public static byte[]? TryOpen(ReadOnlySpan<byte> key, string name, ReadOnlySpan<byte> stored, string where)
    {
        if (!Envelope.IsIntact(stored))
        {
            throw Faults.Damaged(where, "its checksum does not match");
        }

        if (stored[0] > Format)
        {
            throw Faults.Newer(where, stored[0]);
        }

        if (stored[0] < Format || stored.Length < Overhead)
        {
            throw Faults.Damaged(where, "it is not encrypted");
        }

        var content = new byte[stored.Length - Overhead];
        using var aes = CipherOf(key, stored[..HeadBytes]);
        try
        {
            var body = stored[HeadBytes..^ChecksumBytes];
            aes.Decrypt(Nonce, body[..^TagBytes], body[^TagBytes..], content, Encoding.UTF8.GetBytes(name));
            return content;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static AesGcm CipherOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> head)
    {
        Span<byte> own = stackalloc byte[KeyBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key, own, salt: head, info: "trefoil object"u8);
        return new(own, TagBytes);
    }
}
