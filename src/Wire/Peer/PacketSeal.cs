using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Trefoil.Primitives;

namespace Trefoil.Wire.Peer;

/// <summary>Seals and opens the bytes that pass between nodes: HMAC-SHA256 with the cluster's secret, if it has one, else a checksum.</summary>
/// <remarks>
/// Form: one byte says how it is sealed (1 HMAC-SHA256, 2 CRC32C; 3 is <see cref="PacketCipher"/>), then the payload, then
/// 32 bytes of HMAC or 4 of checksum over all before. The checksum protects from bad cables and memory, not from people: UDP's and TCP's own have
/// 16 bits, and one turned bit that they let pass would be believed as an incarnation, a term or a value. A node with a secret opens nothing unsealed, a node without one
/// nothing sealed: half a secret would protect nobody. Each purpose has a key of its own, so that a packet cannot be
/// replayed as a stream. It proves who wrote the bytes, not that they are fresh: SWIM's incarnations and sequence numbers
/// make old packets harmless. Thread-safe.
/// </remarks>
internal sealed class PacketSeal
{
    /// <summary>What sealing adds at most, in bytes.</summary>
    public const int MaxOverhead = 1 + HMACSHA256.HashSizeInBytes;

    private const byte HmacSha256 = 1;
    private const byte Crc = 2;
    private const int CrcBytes = sizeof(uint);

    private readonly byte[]? _key;
    private readonly byte[]?[] _accepted;

    /// <summary>The first secret seals, and each opens. An empty one stands for the checksum.</summary>
    public PacketSeal(IReadOnlyList<string> secrets, string purpose)
    {
        _accepted = [.. secrets.Select(secret => secret.Length == 0 ? null
            : HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes("trefoil " + purpose)))];
        _key = _accepted[0];
    }

    /// <summary>A sealed copy.</summary>
    public byte[] Seal(ReadOnlySpan<byte> payload)
    {
        var length = 1 + payload.Length;
        var sealedBytes = new byte[length + ProofBytes(_key)];
        sealedBytes[0] = Form(_key);
        payload.CopyTo(sealedBytes.AsSpan(1));
        Prove(_key, sealedBytes.AsSpan(0, length), sealedBytes.AsSpan(length));
        return sealedBytes;
    }

    /// <summary>Begins to seal in place: the payload follows, and then <see cref="End"/>.</summary>
    internal void Begin(ByteWriter writer) => writer.Byte(Form(_key));

    /// <summary>Appends the proof of what was written since <see cref="Begin"/>, which was at <paramref name="begun"/>.</summary>
    internal void End(ByteWriter writer, int begun)
    {
        Span<byte> proof = stackalloc byte[ProofBytes(_key)];
        Prove(_key, writer.Written[begun..], proof);
        writer.Raw(proof);
    }

    /// <summary>The payload, if the seal is whole; else false, and nothing in the bytes may be believed.</summary>
    public bool TryOpen(ReadOnlySpan<byte> sealedBytes, out ReadOnlySpan<byte> payload)
    {
        Span<byte> room = stackalloc byte[HMACSHA256.HashSizeInBytes];
        foreach (var key in _accepted)
        {
            var length = sealedBytes.Length - ProofBytes(key);
            if (length < 1 || sealedBytes[0] != Form(key))
            {
                continue;
            }

            var expected = room[..ProofBytes(key)];
            Prove(key, sealedBytes[..length], expected);
            if (CryptographicOperations.FixedTimeEquals(expected, sealedBytes[length..]))
            {
                payload = sealedBytes[1..length];
                return true;
            }
        }

        payload = default;
        return false;
    }

    private static byte Form(byte[]? key) => key is null ? Crc : HmacSha256;

    private static int ProofBytes(byte[]? key) => key is null ? CrcBytes : HMACSHA256.HashSizeInBytes;

    private static void Prove(byte[]? key, ReadOnlySpan<byte> bytes, Span<byte> proof)
    {
        if (key is null)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(proof, Crc32C.Of(bytes));
        }
        else
        {
            HMACSHA256.HashData(key, bytes, proof);
        }
    }
}
