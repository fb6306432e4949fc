using System.Globalization;
using System.Text.Unicode;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Writes all keys as a Redis-compatible RDB file. Each slot is preceded by the LSN it was read at.</summary>
/// <remarks>There is no fork: a <see cref="SlotReader"/> reads each slot in slices, with file I/O in between.</remarks>
internal sealed class SnapshotWriter(IDiskFile file, Keyspace keys) : ISlotSink, IDisposable
{
    private readonly RdbWriter _rdb = new();
    private readonly RdbWriter _section = new();
    private readonly RdbWriter _slice = new();
    private ulong _crc;
    private KeyspaceReader? _tables;

    /// <summary>A slot is buffered up to about this length; a longer one goes to the file as it is read.</summary>
    public int SectionBytes { get; init; } = 7 << 20;

    /// <summary>Shorter pieces are collected before they go to the file.</summary>
    public int FlushBytes { get; init; } = 1 << 20;

    /// <summary>The room on the file's disk; unlimited by default.</summary>
    public DiskRoom Room { get; init; } = new();

    public long Keys { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>LSN of the newest record included so far.</summary>
    public ulong LastLsn { get; private set; }

    /// <summary>The epochs up to the LSN that it covers.</summary>
    public EpochHistory History { get; init; } = EpochHistory.Empty;

    /// <summary>For a replica: its log starts after the covered LSN, and slots may be ahead of that log.</summary>
    public bool IsShipped { get; init; }

    /// <summary>Reads all slots at one LSN, so the file is consistent alone. Costs memory under writes.</summary>
    public bool IsOfOneLsn { get; init; }

    /// <summary>Writes and syncs the whole file; false if it was cancelled first.</summary>
    /// <param name="coveredLsn">Every record up to this LSN is included, whatever the slots' own LSNs.</param>
    /// <param name="nowMs">The creation time to store, in Unix milliseconds.</param>
    /// <param name="cancelled">Polled before each slot and between its slices, with no lock held.</param>
    public bool Run(ulong coveredLsn, long nowMs, Func<bool> cancelled) =>
        Steps(coveredLsn, nowMs).All(_ => !cancelled());

    /// <summary>As <see cref="Run"/>, a slice at a time. No lock is held between steps, which any thread may take.</summary>
    /// <returns>The table that each step is about to read.</returns>
    public IEnumerable<int> Steps(ulong coveredLsn, long nowMs)
    {
        CatalogSection? catalog = null;
        _tables = IsOfOneLsn
            ? KeyspaceReader.AtOneLsn(keys, () => catalog = CatalogSection.Of(keys))
            : KeyspaceReader.InTurn(keys);
        _rdb.Header(keys.SnapshotVersion);
        _rdb.Aux("redis-ver", "7.0.15");
        _rdb.Aux("redis-bits", 64);
        _rdb.Aux("ctime", nowMs / 1000);
        _rdb.Aux("trefoil-lsn", coveredLsn.ToString(CultureInfo.InvariantCulture));
        if (History.Entries.Count > 0)
        {
            _rdb.Aux("trefoil-epochs", History.ToString());
        }

        if (IsShipped)
        {
            _rdb.Aux("trefoil-shipped", 1);
        }

        catalog ??= CatalogSection.Of(keys);
        catalog.Write(_rdb);
        LastLsn = catalog.Lsn;
        for (var database = 0; database < Tables.Databases; database++)
        {
            foreach (var table in WriteDatabase(database, catalog.Layout.Physical(database)))
            {
                yield return table;
            }
        }

        _rdb.End(_crc);
        Flush();
        file.Sync();
    }

    /// <summary>Returns the buffer. The caller still owns the file.</summary>
    public void Dispose()
    {
        _tables?.Dispose();
        _rdb.Dispose();
        _section.Dispose();
        _slice.Dispose();
    }

    bool ISlotSink.TakesRdb => true;

    void ISlotSink.Write(KeyEntry entry)
    {
        WriteKey(entry.Key, ValueCodec.TypeOf(entry), entry.ExpireAtMs, entry.Clock);
        ValueCodec.WriteBody(_slice, entry);
    }

    void ISlotSink.Begin(ValueHead head)
    {
        WriteKey(head.Key, ValueCodec.TypeOf(head), head.ExpireAtMs, head.Clock);
        if (head.Type != EntryType.Stream)
        {
            _slice.Count((ulong)head.Count);
        }
    }

    void ISlotSink.Add(ValueHead head, ReadOnlySpan<byte> element, ReadOnlySpan<byte> value, long expireAtMs)
    {
        if (head.Type is EntryType.String or EntryType.Stream)
        {
            _slice.Raw(element);
            return;
        }

        _slice.String(element);
        if (head.Type == EntryType.Hash)
        {
            _slice.String(value);
            if (head.HasFieldExpiries)
            {
                ValueCodec.WriteFieldExpiry(_slice, expireAtMs);
            }
        }
        else
        {
            _slice.Raw(value);
        }
    }

    void ISlotSink.End(ValueHead head)
    {
    }

    private IEnumerable<int> WriteDatabase(int database, int physical)
    {
        var (first, end) = Tables.Of(physical);
        if (physical == 0)
        {
            var (count, expiring) = keys.CountsOf(keys.Layout.Logical(0));
            _rdb.SelectDb(database);
            _rdb.ResizeDb(count, expiring);
        }

        for (var slot = first; slot < end; slot++)
        {
            yield return slot;
            using var reader = _tables!.Take(slot);
            if (reader is null or { Lsn: 0, Count: 0 })
            {
                continue;
            }

            if (physical > 0)
            {
                _rdb.SelectDb(database);
            }

            LastLsn = Math.Max(LastLsn, reader.Lsn);
            for (var isStreamed = false; WriteSlice(slot, reader, ref isStreamed);)
            {
                yield return slot;
            }
        }
    }

    /// <summary>Returns whether the slot has more.</summary>
    private bool WriteSlice(int slot, SlotReader reader, ref bool isStreamed)
    {
        var more = reader.Read(this);
        _section.Raw(_slice.Written);
        _slice.Clear();
        if (!isStreamed && (!more || _section.Length >= SectionBytes))
        {
            // The length lets a loader hand the slot to another thread. With 0, the loader reads the keys itself.
            WriteSlotField(slot, reader.Lsn, more ? 0 : _section.Length);
            isStreamed = more;
        }

        if (isStreamed || !more)
        {
            Append(_section.Written);
            _section.Clear();
        }

        return more;
    }

    private void WriteSlotField(int slot, ulong lsn, int bytes)
    {
        Span<byte> value = stackalloc byte[3 * 21];
        Utf8.TryWrite(value, CultureInfo.InvariantCulture, $"{slot} {lsn} {bytes}", out var length);
        _rdb.Aux("trefoil-slot"u8, value[..length]);
    }

    private void WriteKey(ReadOnlySpan<byte> key, byte type, long expireAtMs, uint clock)
    {
        if (expireAtMs != Entry.NoExpiry)
        {
            _slice.ExpireTimeMs(expireAtMs);
        }

        Use(clock);
        _slice.Byte(type);
        _slice.String(key);
        Keys++;
    }

    /// <summary>Writes the idle time or access frequency if eviction uses it, as Redis does.</summary>
    private void Use(uint clock)
    {
        if (!keys.Clock.IsUsed)
        {
            return;
        }

        if (keys.Clock.CountsAccesses)
        {
            _slice.Byte(RdbOpcode.Frequency);
            _slice.Byte((byte)keys.Clock.Frequency(clock));
        }
        else
        {
            _slice.Byte(RdbOpcode.Idle);
            _slice.Count((ulong)keys.Clock.IdleSeconds(clock));
        }
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_rdb.Length + bytes.Length < FlushBytes)
        {
            _rdb.Raw(bytes);
            return;
        }

        Flush();
        Put(bytes);
    }

    private void Flush()
    {
        Put(_rdb.Written);
        _rdb.Clear();
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        Room.Rewrite(file, Bytes, bytes);
        _crc = Crc64.Append(_crc, bytes);
        Bytes += bytes.Length;
    }
}
