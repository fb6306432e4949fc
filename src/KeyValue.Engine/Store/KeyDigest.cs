using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The reply of DEBUG DIGEST and DIGEST-VALUE: 20 bytes that are equal for equal contents, regardless of
/// encoding and storage order.</summary>
/// <remarks>The bytes match Redis', so redis-cli and tests can compare keys across servers. Ordered items are mixed in
/// sequentially; unordered items are digested separately and combined by XOR. It does not resist deliberate
/// collisions.</remarks>
internal struct KeyDigest
{
    private const int Size = 20;
    private readonly byte[] _bytes = new byte[Size];

    public KeyDigest()
    {
    }

    /// <summary>The digest of an existing value and of whether it has an expiry.</summary>
    /// <remarks>As in Valkey, expired fields and the expiry times of the other fields are left out.</remarks>
    public static KeyDigest OfValue(KeyEntry entry, long nowMs = long.MinValue)
    {
        var digest = new KeyDigest();
        digest.Add(entry, nowMs);
        return digest;
    }

    /// <summary>The digest of all keys. Takes each slot's lock in turn.</summary>
    public static KeyDigest OfAll(Keyspace keys, long nowMs)
    {
        var all = new KeyDigest();
        for (var database = 0; database < Tables.Databases; database++)
        {
            var isEmpty = true;
            keys.VisitAll(nowMs, entry =>
            {
                if (isEmpty)
                {
                    all.MixNumber((uint)database);
                    isEmpty = false;
                }

                var digest = new KeyDigest();
                digest.Mix(entry.Key);
                digest.Add(entry, nowMs);
                all.Include(digest._bytes);
            }, database);
        }

        return all;
    }

    public override readonly string ToString() => Convert.ToHexStringLower(_bytes);

    private void Add(KeyEntry entry, long nowMs)
    {
        switch (entry.Type)
        {
            case EntryType.String:
                MixNumber(0);
                Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
                Mix(entry.Text(digits));
                break;
            case EntryType.List:
                MixNumber(1);
                foreach (var element in entry.List!)
                {
                    Mix(element);
                }

                break;
            case EntryType.Set:
                MixNumber(2);
                foreach (var member in entry.Set!)
                {
                    Include(member);
                }

                break;
            case EntryType.SortedSet:
                MixNumber(3);
                Span<byte> score = stackalloc byte[DoubleFormat.MaxBytes];
                foreach (var member in entry.SortedSet!)
                {
                    IncludePair(member.Member, score[..DoubleFormat.FormatDigits(member.Score, score)]);
                }

                break;
            case EntryType.Stream:
                MixNumber(6);
                foreach (var item in entry.Stream!.Value.Range(StreamId.Min, StreamId.Max))
                {
                    Mix(Encoding.ASCII.GetBytes($"{item.Id.Ms}.{item.Id.Seq}"));
                    foreach (var field in item)
                    {
                        Mix(field.Field);
                        Mix(field.Value);
                    }
                }

                break;
            default:
                MixNumber(4);
                foreach (var field in entry.Hash!)
                {
                    if (field.ExpireAtMs > nowMs)
                    {
                        IncludePair(field.Field, field.Value);
                    }
                }

                break;
        }

        if (entry.ExpireAtMs != Entry.NoExpiry)
        {
            Include("!!expire!!"u8);
        }
    }

    private readonly void IncludePair(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var pair = new KeyDigest();
        pair.Mix(first);
        pair.Mix(second);
        Include(pair._bytes);
    }

    private readonly void MixNumber(uint number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, number);
        Mix(bytes);
    }

    /// <summary>Adds bytes whose order matters.</summary>
    private readonly void Mix(ReadOnlySpan<byte> bytes)
    {
        Include(bytes);
        Hash(_bytes, _bytes);
    }

    /// <summary>Adds bytes whose order does not matter.</summary>
    private readonly void Include(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[Size];
        Hash(bytes, hash);
        for (var i = 0; i < Size; i++)
        {
            _bytes[i] ^= hash[i];
        }
    }

#pragma warning disable CA5350 // SHA-1 is what the other side computes; nothing is protected by it.
    private static void Hash(ReadOnlySpan<byte> bytes, Span<byte> into) => SHA1.HashData(bytes, into);
#pragma warning restore CA5350
}
