using System.Text;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>A measurement and tags that have points: what is written and read as one line through time. Any thread may read it.</summary>
/// <remarks>There may be millions, so the tags are kept only in the key.</remarks>
internal sealed class Series
{
    private readonly byte[] _chunk;
    private readonly ushort _keyAt;
    private readonly ushort _keyLength; // 0: the whole chunk, which may be longer than a stored key
    private readonly ushort _idBits;
    private ushort _shard;
    private ulong _until = ulong.MaxValue;
    private long _lastStartNs;
    private long _lastEndNs;
    private short _lastRows = -1;
    private long _firstNs = long.MaxValue;
    private long _lastNs = long.MinValue;
    private volatile bool _knowsBounds;

    internal Series(int number, Measurement measurement, ArraySegment<byte> key, ulong id, int shard, ulong since)
    {
        (Number, Measurement, _idBits, Shard, Since) = (number, measurement, BitsOf(id), shard, since);
        (_chunk, _keyAt) = (key.Array!, (ushort)key.Offset);
        _keyLength = (ushort)(key.Count == _chunk.Length ? 0 : key.Count);
    }

    /// <summary>One that is not stored here, and only stands for its tags.</summary>
    internal Series(Measurement measurement, byte[] key)
        : this(0, measurement, key, 0, 0, 0)
    {
    }

    /// <summary>The hash of <see cref="Key"/>, which two series may share.</summary>
    public ulong Id => SeriesKey.IdOf(Key);

    /// <summary>What it is a series of.</summary>
    public Measurement Measurement { get; }

    /// <summary>In the order of the bytes of their keys.</summary>
    public IReadOnlyList<Tag> Tags => SeriesKey.TagsOf(Key);

    /// <summary>Where its points are. Of a series whose points lie in several shards there is one of these for each; 0 in a store without shards.</summary>
    public int Shard { get => _shard; internal set => _shard = checked((ushort)value); }

    /// <summary>What names it, see <see cref="SeriesKey"/>.</summary>
    public ReadOnlySpan<byte> Key => _keyLength == 0 ? _chunk : _chunk.AsSpan(_keyAt, _keyLength);

    /// <summary>This store's number for it, never given again.</summary>
    internal int Number { get; }

    /// <summary>LSN of the record that made it, or brought it back into memory.</summary>
    internal ulong Since { get; }

    /// <summary>LSN of the change that dropped it, or from which only the cold index has it.</summary>
    internal ulong Until => Volatile.Read(ref _until);

    /// <summary>It has no committed point outside these times. They never shrink once they are known.</summary>
    internal TimeBounds Bounds => _knowsBounds ? new(_firstNs, _lastNs) : TimeBounds.All;

    /// <summary>Where readers find its blocks.</summary>
    internal StoredSeries Stored
    {
        get
        {
            var (firstNs, lastNs) = Bounds;
            return new(Number, Measurement.Policy.Number, WasLoaded ? long.MinValue : firstNs, lastNs);
        }
    }

    /// <summary>Its bounds come from one snapshot. In an older one, its first group may begin earlier.</summary>
    internal bool WasLoaded { get; set; }

    /// <summary>The last <see cref="Memtable.Number"/> in which it got a point that was not its latest.</summary>
    internal int LastOutOfOrder { get; set; }

    /// <summary>Its bounds are known, and it has had a point.</summary>
    internal bool HasBounds => _knowsBounds && _firstNs <= _lastNs;

    /// <summary>It stays there until it is dropped, even if it gets points again. Set by the writer.</summary>
    internal bool IsInColdIndex { get; set; }

    /// <summary>The next of its bucket in <see cref="SeriesTable"/>; for the writer only.</summary>
    internal Series? Next { get; set; }

    /// <summary>The value of a tag; empty if it has none of this key, which is how InfluxDB compares.</summary>
    public string this[string tagKey] => Encoding.UTF8.GetString(ValueOf(tagKey));

    /// <summary>How far it has come; null where no versions are kept, and until the first point since the store was
    /// opened. Set by the writer.</summary>
    internal SeriesFront? Front { get; set; }

    /// <summary>Its last group in the ordered store; null if that is to be looked up. For a flush.</summary>
    internal GroupExtent? LastGroup
    {
        get => _lastRows < 0 ? null : new GroupExtent(_lastStartNs, _lastEndNs, _lastRows);
        set
        {
            (_lastStartNs, _lastEndNs, var rows) = value ?? new GroupExtent(0, 0, -1);
            (_lastRows, RowsBeforeLast) = ((short)rows, -1);
        }
    }

    /// <summary>The rows of the group before <see cref="LastGroup"/>: 0 if there is none, -1 if unknown.</summary>
    internal short RowsBeforeLast { get; set; } = -1;

    /// <summary>The order of the series of one measurement: by their tags, key and value, character by character.</summary>
    internal static int Compare(Series left, Series right)
    {
        TagReader one = new(left.Key), other = new(right.Key);
        while (one.MoveNext())
        {
            var order = other.MoveNext() ? TagReader.Compare(one.Key, other.Key) : 1;
            order = order != 0 ? order : TagReader.Compare(one.Value, other.Value);
            if (order != 0)
            {
                return order;
            }
        }

        return other.MoveNext() ? -1 : 0;
    }

    /// <summary>The same order of the tags alone.</summary>
    internal static int CompareTags(ReadOnlySpan<Tag> left, ReadOnlySpan<Tag> right)
    {
        for (var i = 0; i < left.Length && i < right.Length; i++)
        {
            var order = string.CompareOrdinal(left[i].Key, right[i].Key);
            order = order != 0 ? order : string.CompareOrdinal(left[i].Value, right[i].Value);
            if (order != 0)
            {
                return order;
            }
        }

        return left.Length.CompareTo(right.Length);
    }

    /// <summary>The value of a tag in UTF-8; empty if it has none of this key.</summary>
    internal ReadOnlySpan<byte> ValueOf(string tagKey)
    {
        for (var tags = new TagReader(Key); tags.MoveNext();)
        {
            if (TagReader.Is(tags.Key, tagKey))
            {
                return tags.Value;
            }
        }

        return [];
    }

    /// <summary>Whether both are parts of one series in different shards.</summary>
    internal bool HasKeyOf(Series other) => _idBits == other._idBits && Key.SequenceEqual(other.Key);

    internal bool HasKey(ReadOnlySpan<byte> key, ulong id) => _idBits == BitsOf(id) && Key.SequenceEqual(key);

    internal bool IsAt(ulong lsn) => Since <= lsn && lsn < Until;

    /// <summary>Whether the catalog that was stored at an LSN has it.</summary>
    internal bool IsStoredAt(ulong lsn) => Since <= lsn || IsInColdIndex;

    /// <summary>Takes note of a point, before its commit.</summary>
    internal void Cover(long timeNs) => (_firstNs, _lastNs) = (Math.Min(_firstNs, timeNs), Math.Max(_lastNs, timeNs));

    /// <summary>Takes note of all points that <see cref="Cover"/> was not told of.</summary>
    internal void Know(TimeBounds stored)
    {
        (_firstNs, _lastNs) = stored.Union(new(_firstNs, _lastNs));
        _knowsBounds = true;
    }

    internal void Drop(ulong lsn) => Volatile.Write(ref _until, lsn);

    /// <summary>Tells most series of a bucket apart without a look at their keys.</summary>
    private static ushort BitsOf(ulong id) => (ushort)(id >> 48);
}
