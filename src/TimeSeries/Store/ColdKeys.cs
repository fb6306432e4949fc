using System.Buffers.Binary;
using System.Numerics;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Builds the keys of the cold index. Each is valid until the next is built.</summary>
/// <remarks>
/// <para>N, number: a <see cref="ColdRow"/>.</para>
/// <para>K, policy, measurement, tags, shard: the number. These keys sort as <see cref="Series.Compare"/> does.</para>
/// <para>T, list, class, last time, number: an entry of a list. A list is a policy, the hash of a measurement and a
/// tag, and its entries hold the series' first time. The list without a tag has whole rows. A class is the series
/// whose lifetimes are within a factor of four, so those that overlap some times are one short run in each.</para>
/// </remarks>
internal sealed class ColdKeys
{
    public const byte Rows = (byte)'N';
    public const byte Names = (byte)'K';

    /// <summary>The class, last time and number that end an entry's key.</summary>
    public const int EntryTail = 1 + sizeof(long) + sizeof(int);

    private const byte Lists = (byte)'T';
    private const int ShortestLifeBits = 42;
    private const ulong Sign = 1ul << 63;

    private readonly ByteWriter _key = new();

    public static int NumberOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32BigEndian(entry[^sizeof(int)..]);

    public static (int Class, long LastNs) PlaceOf(ReadOnlySpan<byte> entry) =>
        (entry[^EntryTail], (long)(BinaryPrimitives.ReadUInt64BigEndian(entry[^(EntryTail - 1)..]) ^ Sign));

    /// <summary>A series of this class that has begun by a time ends no later than this.</summary>
    public static long LatestEnd(int lifeClass, long timeNs) =>
        long.CreateSaturating(timeNs + (Int128.One << (ShortestLifeBits + (2 * lifeClass))));

    /// <summary>The least key above all that begin with a prefix.</summary>
    public static byte[] Above(ReadOnlySpan<byte> prefix)
    {
        var key = prefix.TrimEnd(byte.MaxValue).ToArray();
        key[^1]++;
        return key;
    }

    public ReadOnlySpan<byte> Row(int number) => Begin(Rows, (uint)number);

    /// <summary>Those of a policy's names, and of its lists.</summary>
    public byte[][] PrefixesOf(uint policy) => [Begin(Names, policy).ToArray(), Begin(Lists, policy).ToArray()];

    /// <summary>The prefix of the names of a measurement's series.</summary>
    public ReadOnlySpan<byte> NamesIn(uint policy, ReadOnlySpan<byte> measurement)
    {
        Begin(Names, policy);
        Sorting(measurement);
        return _key.Written;
    }

    /// <summary>Without a shard, it is the prefix of the series' names in all shards.</summary>
    public ReadOnlySpan<byte> Name(uint policy, ReadOnlySpan<byte> seriesKey, int? shard)
    {
        NamesIn(policy, SeriesKey.MeasurementOf(seriesKey));
        for (var tags = new TagReader(seriesKey); tags.MoveNext();)
        {
            _key.Byte(1);
            Sorting(tags.Key);
            Sorting(tags.Value);
        }

        _key.Byte(0);
        return shard is { } known ? BigEndian((ulong)known, sizeof(ushort)) : _key.Written;
    }

    /// <summary>The list of all series of a measurement.</summary>
    public ReadOnlySpan<byte> List(uint policy, ReadOnlySpan<byte> measurement) => BeginList(policy, measurement, 0);

    /// <summary>The prefix of the lists of a tag key's values.</summary>
    public ReadOnlySpan<byte> ListsOf(uint policy, ReadOnlySpan<byte> measurement, ReadOnlySpan<byte> tagKey)
    {
        BeginList(policy, measurement, 1);
        _key.Bytes(tagKey);
        return _key.Written;
    }

    public ReadOnlySpan<byte> List(
        uint policy, ReadOnlySpan<byte> measurement, ReadOnlySpan<byte> tagKey, ReadOnlySpan<byte> tagValue)
    {
        ListsOf(policy, measurement, tagKey);
        _key.Bytes(tagValue);
        return _key.Written;
    }

    /// <summary>Where the entries of a class begin that end at a time or later.</summary>
    public ReadOnlySpan<byte> Place(ReadOnlySpan<byte> list, int lifeClass, long lastNs)
    {
        _key.Clear();
        _key.Raw(list);
        _key.Byte((byte)lifeClass);
        return BigEndian((ulong)lastNs ^ Sign, sizeof(long));
    }

    public ReadOnlySpan<byte> Entry(ReadOnlySpan<byte> list, in ColdRow row)
    {
        var lifeBits = 1 + BitOperations.Log2((ulong)(row.Bounds.LastNs - row.Bounds.FirstNs));
        Place(list, Math.Max(0, lifeBits - ShortestLifeBits + 1) / 2, row.Bounds.LastNs);
        return BigEndian((ulong)row.Number, sizeof(int));
    }

    private ReadOnlySpan<byte> BeginList(uint policy, ReadOnlySpan<byte> measurement, byte tags)
    {
        Begin(Lists, policy);
        _key.UInt64(Hash64.Of(measurement));
        _key.Byte(tags);
        return _key.Written;
    }

    private ReadOnlySpan<byte> Begin(byte table, uint number)
    {
        _key.Clear();
        _key.Byte(table);
        return BigEndian(number, sizeof(uint));
    }

    private ReadOnlySpan<byte> BigEndian(ulong number, int size)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        _key.Raw(bytes[^size..]);
        return _key.Written;
    }

    /// <summary>Appends a text and a zero, so that keys sort as <see cref="TagReader.Compare"/> sorts texts.</summary>
    private void Sorting(ReadOnlySpan<byte> text)
    {
        for (int at; (at = text.IndexOfAnyExceptInRange((byte)2, (byte)0xED)) >= 0; text = text[(at + 1)..])
        {
            _key.Raw(text[..at]);
            _key.Raw(text[at] switch
            {
                0 or 1 => [1, text[at]],
                0xEE or 0xEF => [0xFF, text[at]],
                _ => [0xFE, text[at]],
            });
        }

        _key.Raw(text);
        _key.Byte(0);
    }
}
