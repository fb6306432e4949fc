using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Trefoil.Wire.Peer;

/// <summary>What became of an encrypted message.</summary>
internal enum CipherVerdict
{
    Opened,

    /// <summary>Damaged, forged, or under a secret that is not accepted.</summary>
    Invalid,

    /// <summary>Authentic, but its time is more than <see cref="PacketCipher.MaxAgeSeconds"/> from ours.</summary>
    Stale,

    /// <summary>Authentic, but seen before or behind the replay window.</summary>
    Replayed,
}

/// <summary>Form 3 of <see cref="PacketSeal"/>: AES-256-GCM with replay protection. Not thread-safe.</summary>
/// <remarks>
/// Layout: <c>u8 3 · 12 session · u40 Unix seconds · u48 counter · ciphertext · 16 tag</c>, big-endian. The header is
/// the associated data and its last 12 bytes are the nonce. The key is an HMAC of the session, which a sender draws at
/// random when it starts, so no nonce repeats under a key across nodes or restarts.
/// </remarks>
internal sealed class PacketCipher
{
    public const byte Form = 3;
    public const int SessionBytes = 12;
    public const int Overhead = HeaderBytes + TagBytes;

    /// <summary>How far a message's time may be from the receiver's clock, in either direction.</summary>
    public const int MaxAgeSeconds = 300;

    private const int HeaderBytes = 24;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int CounterBits = 48;
    private const long TimeMask = (1L << 40) - 1;

    private readonly byte[][] _keys;
    private readonly byte[] _session;
    private readonly Dictionary<UInt128, ReplayWindow> _senders = [];
    private long _sent;

    /// <param name="secrets">The first encrypts, and all decrypt. Empty ones are skipped.</param>
    /// <param name="purpose">Part of the key.</param>
    /// <param name="session"><see cref="SessionBytes"/> from a cryptographic generator, never used again.</param>
    public PacketCipher(IEnumerable<string> secrets, string purpose, byte[] session)
    {
        var label = Encoding.UTF8.GetBytes("trefoil encrypted " + purpose);
        _keys = [.. secrets.Where(secret => secret.Length > 0)
            .Select(secret => HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), label))];
        _session = session;
        ArgumentOutOfRangeException.ThrowIfZero(_keys.Length, nameof(secrets));
        ArgumentOutOfRangeException.ThrowIfNotEqual(session.Length, SessionBytes, nameof(session));
    }

    /// <summary>Sender sessions that have a replay window.</summary>
    public int Senders => _senders.Count;

    public byte[] Seal(ReadOnlySpan<byte> payload, long nowSeconds)
    {
        var message = new byte[payload.Length + Overhead];
        var header = message.AsSpan(0, HeaderBytes);
        var stamp = ((UInt128)(nowSeconds & TimeMask) << CounterBits) | (UInt128)(++_sent);
        BinaryPrimitives.WriteUInt128BigEndian(header[^16..], stamp); // its five zero bytes are overwritten next
        header[0] = Form;
        _session.CopyTo(header[1..]);
        using var cipher = CipherOf(_keys[0], header);
        cipher.Encrypt(
            header[^NonceBytes..], payload, message.AsSpan(HeaderBytes, payload.Length),
            message.AsSpan(^TagBytes), header);
        return message;
    }

    /// <summary>Opens a message at most once. The payload is empty unless it was opened.</summary>
    /// <param name="message">The bytes as received.</param>
    /// <param name="nowSeconds">Unix time.</param>
    /// <param name="payload">The plaintext.</param>
    /// <param name="ageSeconds">Of an authentic message; negative if the sender's clock is ahead.</param>
    public CipherVerdict Open(ReadOnlySpan<byte> message, long nowSeconds, out byte[] payload, out long ageSeconds)
    {
        (payload, ageSeconds) = ([], 0);
        if (message.Length < Overhead || message[0] != Form || Decrypt(message) is not { } plain)
        {
            return CipherVerdict.Invalid;
        }

        var stamp = BinaryPrimitives.ReadUInt128BigEndian(message[(HeaderBytes - 16)..]);
        var (time, counter) = ((long)(stamp >> CounterBits) & TimeMask, (long)stamp & ((1L << CounterBits) - 1));
        ageSeconds = nowSeconds - time;
        if (Math.Abs(ageSeconds) > MaxAgeSeconds)
        {
            return CipherVerdict.Stale;
        }

        var session = BinaryPrimitives.ReadUInt128BigEndian(message[1..]) >> (8 * (16 - SessionBytes));
        if (!WindowOf(session, nowSeconds).TryAdd(counter, time))
        {
            return CipherVerdict.Replayed;
        }

        payload = plain;
        return CipherVerdict.Opened;
    }

    private static AesGcm CipherOf(byte[] key, ReadOnlySpan<byte> header) =>
        new(HMACSHA256.HashData(key, header.Slice(1, SessionBytes)), TagBytes);

    private byte[]? Decrypt(ReadOnlySpan<byte> message)
    {
        var header = message[..HeaderBytes];
        var plain = new byte[message.Length - Overhead];
        foreach (var key in _keys)
        {
            try
            {
                using var cipher = CipherOf(key, header);
                cipher.Decrypt(header[^NonceBytes..], message[HeaderBytes..^TagBytes], message[^TagBytes..], plain, header);
                return plain;
            }
            catch (AuthenticationTagMismatchException)
            {
                // Another secret may fit.
            }
        }

        return null;
    }

    /// <summary>A session is forgotten once all its messages are stale, so the table holds only recent senders.</summary>
    private ReplayWindow WindowOf(UInt128 session, long nowSeconds)
    {
        if (!_senders.TryGetValue(session, out var window))
        {
            foreach (var (old, _) in _senders.Where(known => nowSeconds - known.Value.Latest > 2 * MaxAgeSeconds).ToList())
            {
                _senders.Remove(old);
            }

            _senders[session] = window = new();
        }

        return window;
    }

    /// <summary>The last counters of one sender, as in IPsec (RFC 4303, 3.4.3).</summary>
    private sealed class ReplayWindow
    {
        private const int Size = 1024;

        private readonly System.Collections.BitArray _seen = new(Size);
        private long _highest;

        /// <summary>The newest time in its messages.</summary>
        public long Latest { get; private set; }

        public bool TryAdd(long counter, long time)
        {
            for (var next = Math.Max(_highest, counter - Size) + 1; next <= counter; next++)
            {
                _seen[(int)(next % Size)] = false;
            }

            _highest = Math.Max(_highest, counter);
            if (_highest - counter >= Size || _seen[(int)(counter % Size)])
            {
                return false;
            }

            _seen[(int)(counter % Size)] = true;
            Latest = Math.Max(Latest, time);
            return true;
        }
    }
}
