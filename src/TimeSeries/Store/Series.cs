using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>A measurement and tags that have points: what is written and read as one line through time. Any thread may read it.</summary>
/// <remarks>There may be millions, so it is only a handle of a <see cref="SeriesState"/>, and the tags are kept only in
/// the key. One that is read from the cold index, or stands for a key, is detached: it is in no table.</remarks>
internal readonly struct Series : IEquatable<Series>
{
    private const int Detached = -1;

    private readonly object _home; // SeriesPages, or Alone if it is detached
    private readonly int _ordinal;

    internal Series(SeriesPages pages, int ordinal) => (_home, _ordinal) = (pages, ordinal);

    internal Series(Measurement measurement, byte[] key, in SeriesState state) =>
        (_home, _ordinal) = (new Alone(measurement, key) { State = state }, Detached);

    /// <summary>One that is not stored here, and only stands for its tags.</summary>
    internal Series(Measurement measurement, byte[] key)
        : this(measurement, key, SeriesState.Of(number: 0, shard: 0, since: 0))
    {
    }

    /// <summary>The hash of <see cref="Key"/>, which two series may share.</summary>
    public ulong Id => SeriesKey.IdOf(Key);

    /// <summary>What it is a series of.</summary>
    public Measurement Measurement => IsDetached ? ((Alone)_home).Measurement : Pages.MeasurementOf(_ordinal);

    /// <summary>In the order of the bytes of their keys.</summary>
    public IReadOnlyList<Tag> Tags => SeriesKey.TagsOf(Key);

    /// <summary>Where its points are. Of a series whose points lie in several shards there is one of these for each; 0 in a store without shards.</summary>
    public int Shard { get => State.Shard; internal set => State.Shard = checked((ushort)value); }

    /// <summary>What names it, see <see cref="SeriesKey"/>.</summary>
    public ReadOnlySpan<byte> Key => IsDetached ? ((Alone)_home).Key : Pages.KeyOf(_ordinal);

    /// <summary>This store's number for it, never given again.</summary>
    internal int Number => State.Number;

    /// <summary>LSN of the record that made it, or brought it back into memory.</summary>
    internal ulong Since => State.Since;

    /// <summary>LSN of the change that dropped it, or from which only the cold index has it.</summary>
    internal ulong Until => Volatile.Read(ref State.Until);

    /// <summary>It has been neither dropped nor evicted.</summary>
    internal bool IsLive => Until == ulong.MaxValue;

    /// <summary>It has no committed point outside these times. They never shrink once they are known.</summary>
    internal TimeBounds Bounds
    {
        get
        {
            ref var state = ref State;
            return state.KnowsBounds ? new(state.FirstNs, state.LastNs) : TimeBounds.All;
        }
    }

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
    internal bool WasLoaded => State.WasLoaded;

    /// <summary>The last <see cref="Memtable.Number"/> in which it got a point that was not its latest.</summary>
    internal int LastOutOfOrder { get => State.LastOutOfOrder; set => State.LastOutOfOrder = value; }

    /// <summary>Its bounds are known, and it has had a point.</summary>
    internal bool HasBounds => State.KnowsBounds && !Bounds.IsEmpty;

    /// <summary>It stays there until it is dropped, even if it gets points again. Set by the writer.</summary>
    internal bool IsInColdIndex { get => State.IsInColdIndex; set => State.IsInColdIndex = value; }

    /// <summary>Where its state is now, unless it is detached.</summary>
    internal (SeriesPages Pages, int Ordinal) Place => Pages.Follow(_ordinal);

    /// <summary>The value of a tag; empty if it has none of this key, which is how InfluxDB compares.</summary>
    public string this[string tagKey] => Encoding.UTF8.GetString(ValueOf(tagKey));

    /// <summary>How far it has come. It has not begun where no versions are kept, nor until the first point since the
    /// store was opened.</summary>
    internal ref SeriesFront Front => ref State.Front;

    /// <summary>Its last group in the ordered store; null if that is to be looked up. For a flush.</summary>
    internal GroupExtent? LastGroup
    {
        get
        {
            ref var state = ref State;
            return state.LastGroupRows < 0 ? null
                : new(state.LastGroupStartNs, state.LastGroupEndNs, state.LastGroupRows);
        }

        set
        {
            ref var state = ref State;
            (state.LastGroupStartNs, state.LastGroupEndNs, var rows) = value ?? new GroupExtent(0, 0, -1);
            (state.LastGroupRows, state.RowsBeforeLast) = ((short)rows, -1);
        }
    }

    /// <summary>The rows of the group before <see cref="LastGroup"/>: 0 if there is none, -1 if unknown.</summary>
    internal short RowsBeforeLast { get => State.RowsBeforeLast; set => State.RowsBeforeLast = value; }

    private bool IsDetached => _ordinal == Detached;

    private SeriesPages Pages => (SeriesPages)_home;

    private ref SeriesState State
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref IsDetached ? ref ((Alone)_home).State : ref Pages.StateOf(_ordinal);
    }

    public static bool operator ==(Series left, Series right) => left.Equals(right);

    public static bool operator !=(Series left, Series right) => !left.Equals(right);

    /// <summary>Whether both have one state. The same series of the cold index, read twice, has two.</summary>
    public bool Equals(Series other) => _home == other._home
        ? _ordinal == other._ordinal
        : _home is SeriesPages && other._home is SeriesPages && Place == other.Place;

    public override bool Equals(object? obj) => obj is Series other && Equals(other);

    public override int GetHashCode() => Number;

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
    internal bool HasKeyOf(Series other) => Key.SequenceEqual(other.Key);

    internal bool IsAt(ulong lsn) => Since <= lsn && lsn < Until;

    /// <summary>Whether the catalog that was stored at an LSN has it.</summary>
    internal bool IsStoredAt(ulong lsn) => Since <= lsn || IsInColdIndex;

    /// <summary>Takes note of a point, before its commit.</summary>
    internal void Cover(long timeNs)
    {
        ref var state = ref State;
        (state.FirstNs, state.LastNs) = (Math.Min(state.FirstNs, timeNs), Math.Max(state.LastNs, timeNs));
    }

    /// <summary>Takes note of all points that <see cref="Cover"/> was not told of.</summary>
    internal void Know(TimeBounds stored)
    {
        ref var state = ref State;
        (state.FirstNs, state.LastNs) = stored.Union(new(state.FirstNs, state.LastNs));
        state.KnowsBounds = true;
    }

    internal void Drop(ulong lsn) => Volatile.Write(ref State.Until, lsn);

    private sealed class Alone(Measurement measurement, byte[] key)
    {
        public SeriesState State;

        public Measurement Measurement => measurement;

        public byte[] Key => key;
    }
}
