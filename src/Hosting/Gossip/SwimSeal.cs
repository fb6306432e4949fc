using System.Net;
using System.Security.Cryptography;
using Trefoil.Security;
using Trefoil.Wire.Peer;

namespace Trefoil.Hosting.Gossip;

/// <summary>Seals gossip as <c>tls_mode</c> says: encrypted where TLS is dialled. Any thread.</summary>
internal sealed class SwimSeal(PeerSecurity security, string purpose, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly PacketSeal _plain = new(security.Secrets, purpose);
    private readonly PacketCipher? _cipher = security.Tls is null ? null
        : new(security.Secrets, purpose, RandomNumberGenerator.GetBytes(PacketCipher.SessionBytes));

    private long Now => time.GetUtcNow().ToUnixTimeSeconds();

    public byte[] Seal(ReadOnlySpan<byte> payload)
    {
        if (security.Tls is not { DialsTls: true })
        {
            return _plain.Seal(payload);
        }

        lock (_gate)
        {
            return _cipher!.Seal(payload, Now);
        }
    }

    /// <summary>The payload; null if the message is refused.</summary>
    public byte[]? Open(ReadOnlySpan<byte> message, EndPoint from)
    {
        if (_cipher is not null && message is [PacketCipher.Form, ..])
        {
            return Decrypt(_cipher, message, from);
        }

        if (security.Tls is { AcceptsPlaintext: false })
        {
            return Refuse(from, "it is not encrypted, and tls_mode is require");
        }

        return _plain.TryOpen(message, out var payload)
            ? payload.ToArray()
            : Refuse(from, "it is damaged, or the sender's secret is not accepted here");
    }

    private byte[]? Decrypt(PacketCipher cipher, ReadOnlySpan<byte> message, EndPoint from)
    {
        CipherVerdict verdict;
        byte[] payload;
        long age;
        lock (_gate)
        {
            verdict = cipher.Open(message, Now, out payload, out age);
        }

        return verdict switch
        {
            CipherVerdict.Opened => payload,
            CipherVerdict.Stale => Refuse(from, $"its time is more than {PacketCipher.MaxAgeSeconds} s "
                + $"{(age > 0 ? "behind" : "ahead of")} this node's clock. Synchronize the clocks"),
            CipherVerdict.Replayed => Refuse(from, "it is a duplicate or a replay"),
            _ => Refuse(from, "no accepted secret decrypts it. Compare the nodes' cluster.secret and secret"),
        };
    }

    private byte[]? Refuse(EndPoint from, string cause)
    {
        security.Warn($"refused gossip from {SwimDriver.AddressOf(from).Host}: {cause}");
        return null;
    }
}
