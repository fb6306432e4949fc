using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Everything that came between two flushes, by series. One thread adds, any thread reads.</summary>
/// <remarks>The store and each reader hold it. Its memory is reused when the last of them has released it.</remarks>
internal sealed class Memtable(FlushSpace space)
{
    public const int PageSlots = 1 << PageBits;

    private const int PageBits = 10;
    private const int SlotBytes = 12;
    private const int ShapeBytes = 200;
    private const int MinSegmentBytes = 24;
    private const int MaxSegmentBytes = 4000;
    private readonly Dictionary<Measurement, int> _owners = []; // their numbers in _known; looked up, never walked
    private readonly SpanTable _known = new(); // an owner, whether it is a group, and the fields; by shape, from 1
    private readonly ByteWriter _shapeKey = new();
    private Slot[]?[] _pages = []; // by series number
    private SeriesPages? _series; // the same for all slots, because it is compacted only between two memtables
    private ulong[] _versions = []; // by LSN, from the first that has one
    private ulong _firstVersion;
    private RowShape?[] _shapes = new RowShape?[16]; // 0 is none
    private int _shapeCount = 1;
    private byte[] _row = [];
    private long _plainBytes;
    private long _otherBytes;
    private int _holders = 1;

    /// <summary>Counts from 0 at each start.</summary>
    public int Number { get; init; }

    public Removals Removals { get; } = new();

    /// <summary>Later records have only added points.</summary>
    public ulong LastChangeLsn { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public MemtableArena Words { get; } = new(space.Chunks);

    /// <summary>About how much memory this takes.</summary>
    public long Bytes => Words.Bytes + ((long)SlotBytes * Count) + _otherBytes;

    /// <summary>The same with rows unpacked, which the time to read, flush or replay them follows.</summary>
    public long UnpackedBytes => Bytes + Math.Max(0, _plainBytes + (sizeof(long) * Count) - Words.Bytes);

    /// <summary>The LSN of the first row.</summary>
    public ulong FirstLsn { get; private set; }

    /// <summary>The whole second of the first row's time.</summary>
    public long BaseNs { get; private set; }

    /// <summary>Series that have rows.</summary>
    public int Count { get; private set; }

    /// <summary>By series number, which is the order of the ordered store.</summary>
    public IEnumerable<RowChain> All
    {
        get
        {
            foreach (var page in Volatile.Read(ref _pages))
            {
                for (var at = 0; at < page?.Length; at++)
                {
                    if (Volatile.Read(ref page[at].First) is not 0 and var first)
                    {
                        yield return new RowChain(_series![page[at].Ordinal], first);
                    }
                }
            }
        }
    }

    /// <summary>The series' rows; null if it has none.</summary>
    public RowChain? Find(Series series)
    {
        var number = series.Number;
        var (pages, page) = (Volatile.Read(ref _pages), number >> PageBits);
        var slots = page < pages.Length ? Volatile.Read(ref pages[page]) : null;
        var first = slots is null ? 0 : Volatile.Read(ref slots[number & (PageSlots - 1)].First);
        return first == 0 ? null : new RowChain(series, first);
    }

    /// <summary>The text that a row's value stands for.</summary>
    public ReadOnlySpan<byte> Text(ulong value) =>
        value == 0 ? [] : MemoryMarshal.AsBytes(Words[(int)(value >> 32)])[..(int)value];

    /// <summary>Keeps the rows readable until <see cref="Release"/>; false if they are gone already.</summary>
    public bool TryHold()
    {
        for (var holders = Volatile.Read(ref _holders); holders > 0; holders = Volatile.Read(ref _holders))
        {
            if (Interlocked.CompareExchange(ref _holders, holders + 1, holders) == holders)
            {
                return true;
            }
        }

        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) > 0)
        {
            return;
        }

        Words.Recycle();
        foreach (var page in _pages.OfType<Slot[]>())
        {
            Array.Clear(page);
            space.Pages.Return(page);
        }

        (_pages, _series, _shapes) = ([], null, []);
        _owners.Clear();
        Removals.Clear();
    }

    /// <summary>The version of what came with a record: one number for it, and none for each value. 0 where none are kept.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong VersionAt(ulong lsn)
    {
        var versions = Volatile.Read(ref _versions);
        return lsn >= _firstVersion && lsn - _firstVersion < (ulong)versions.Length ? versions[lsn - _firstVersion] : 0;
    }

    /// <summary>Says which version has what comes with a record: before its first row.</summary>
    public void Stamp(ulong lsn, ulong version)
    {
        _firstVersion = _versions.Length == 0 ? lsn : _firstVersion;
        var place = (int)(lsn - _firstVersion);
        if (place >= _versions.Length)
        {
            var larger = new ulong[Math.Max(place + 1, Math.Max(256, 2 * _versions.Length))];
            _versions.CopyTo(larger, 0);
            _otherBytes += sizeof(ulong) * (larger.Length - _versions.Length);
            Volatile.Write(ref _versions, larger);
        }

        _versions[place] = version;
    }

    public RowShape ShapeAt(int number) => Volatile.Read(ref _shapes)[number]!;

    /// <summary>The number of a measurement's set of fields, as <see cref="FieldsReader"/> reads it; fields that the measurement does not have yet it gets.</summary>
    public int NumberOf(Measurement measurement, ReadOnlySpan<byte> fields, bool isGroup = false)
    {
        if (!_owners.TryGetValue(measurement, out var owner))
        {
            owner = _owners[measurement] = _shapeCount; // No other has it, since a new shape follows.
        }

        _shapeKey.Clear();
        _shapeKey.UInt32((uint)owner);
        _shapeKey.Bool(isGroup);
        _shapeKey.Raw(fields);
        if (_known.Find(_shapeKey.Written) is >= 0 and var place)
        {
            return place + 1;
        }

        if (_shapeCount == _shapes.Length)
        {
            var larger = new RowShape?[2 * _shapeCount];
            _shapes.CopyTo(larger, 0);
            Volatile.Write(ref _shapes, larger);
        }

        _shapes[_shapeCount] = RowShape.Of(measurement, fields, isGroup);
        _known.Add(_shapeKey.Written);
        _otherBytes += ShapeBytes + (2 * fields.Length) + (IntPtr.Size * _shapes[_shapeCount]!.Fields.Length);
        return _shapeCount++;
    }

    /// <summary>The measurement has other fields by the same names from here on.</summary>
    public void Forget(Measurement measurement) => _owners.Remove(measurement);

    /// <summary>Adds the current group of a batch, in which each row has a value.</summary>
    public void Add(Series series, GroupBatchReader group, ulong lsn)
    {
        var rows = group.Rows;
        ReadOnlySpan<long> values = [rows.Times[^1], ((long)Keep(group.Body) << 32) | (uint)group.Body.Length];
        var shape = NumberOf(series.Measurement, group.Fields, isGroup: true);
        Add(series, rows.Times[0], lsn, shape, MemoryMarshal.AsBytes(values), texts: []);
        series.Cover(rows.Times[^1]);
        _plainBytes += (sizeof(long) * (2L + rows.Columns.Count) * (rows.Count - 1)) + rows.TextBytes(0, rows.Count);
    }

    public void Add(Series series, long time, ulong lsn, int shape, ReadOnlySpan<byte> values, ReadOnlySpan<byte> texts)
    {
        if (Count == 0)
        {
            (FirstLsn, BaseNs) = (lsn, time - (time % 1_000_000_000));
        }

        if (shape != 0)
        {
            if (time <= series.Bounds.LastNs)
            {
                series.LastOutOfOrder = Number;
            }

            series.Cover(time);
        }

        var count = values.Length / sizeof(long);
        if (_row.Length < MaxRowBytes(count))
        {
            _row = new byte[2 * MaxRowBytes(count)];
        }

        var start = WriteVarint(lsn - FirstLsn, WriteVarint((ulong)shape, 0));
        var tags = _row.AsSpan(start);
        var at = 1 + count;
        at += PackedWord.Length(tags[0] = PackedWord.Write(tags[at..], time - BaseNs));
        for (var i = 0; i < count; i++)
        {
            var value = BinaryPrimitives.ReadInt64LittleEndian(values[(i * sizeof(long))..]);
            if (!texts.IsEmpty && _shapes[shape]!.Fields[i].Type == FieldType.Text && value > 0)
            {
                value |= (long)Keep(texts[..(int)value]) << 32;
                texts = texts[(int)value..];
            }

            at += PackedWord.Length(tags[1 + i] = PackedWord.Write(tags[at..], value));
        }

        var row = _row.AsSpan(0, start + at);
        var segment = Reserve(series, row.Length);
        row.CopyTo(MemoryMarshal.AsBytes(segment[1..])[new SegmentHeader(segment[0]).Length..]);
        Volatile.Write(ref segment[0], segment[0] + row.Length);
        _plainBytes += (2 * sizeof(long)) + values.Length;
    }

    /// <summary>Adds a deletion of everything that came before, from one time to another, both included.</summary>
    public void Delete(Series series, long fromNs, long toNs, ulong lsn)
    {
        Span<byte> last = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(last, toNs);
        Add(series, fromNs, lsn, shape: 0, last, texts: []);
    }

    /// <summary>The series' last segment, with room for a row.</summary>
    private Span<long> Reserve(Series series, int bytes)
    {
        ref var slot = ref SlotOf(series.Number);
        var last = slot.Last == 0 ? default : Words[slot.Last];
        var header = new SegmentHeader(last.IsEmpty ? 0 : last[0]);
        if (header.Capacity - header.Length >= bytes)
        {
            return last;
        }

        // Of a million series most have few rows: the first segment is small, and later ones grow by a quarter.
        var wanted = Math.Clamp(header.Capacity + (header.Capacity / 4), MinSegmentBytes, MaxSegmentBytes);
        var words = WordsOf(bytes * Math.Max(1, (wanted + (bytes / 2)) / bytes));
        slot.Last = Words.Allocate(1 + words);
        var segment = Words[slot.Last];
        segment[0] = SegmentHeader.Empty(words * sizeof(long));
        if (last.IsEmpty)
        {
            (_series, slot.Ordinal) = series.Place;
            Count++;
            Volatile.Write(ref slot.First, slot.Last);
        }
        else
        {
            Volatile.Write(ref last[0], header.Linked(slot.Last));
        }

        return segment;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int WriteVarint(ulong value, int at)
    {
        for (; value >= 0x80; value >>= 7)
        {
            _row[at++] = (byte)(value | 0x80);
        }

        _row[at] = (byte)value;
        return at + 1;
    }

    private static int MaxRowBytes(int values) => (2 * 10) + ((1 + values) * (1 + sizeof(long)));

    private static int WordsOf(int bytes) => (bytes + sizeof(long) - 1) / sizeof(long);

    private ref Slot SlotOf(int number)
    {
        var page = number >> PageBits;
        if (page >= _pages.Length)
        {
            var larger = _pages;
            Array.Resize(ref larger, Math.Max(page + 1, 2 * _pages.Length));
            Volatile.Write(ref _pages, larger);
        }

        if (_pages[page] is null)
        {
            Volatile.Write(ref _pages[page], space.Pages.Take());
        }

        return ref _pages[page]![number & (PageSlots - 1)];
    }

    /// <summary>Copies a text, and returns its address.</summary>
    private int Keep(ReadOnlySpan<byte> text)
    {
        var address = Words.Allocate(WordsOf(text.Length));
        text.CopyTo(MemoryMarshal.AsBytes(Words[address]));
        _plainBytes += text.Length;
        return address;
    }

    /// <summary>The addresses of a series' first and last segment; 0 while it has none.</summary>
    internal struct Slot
    {
        public int Ordinal;
        public int First;
        public int Last;
    }
}
