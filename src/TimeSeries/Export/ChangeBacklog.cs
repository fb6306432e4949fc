using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Encoded <see cref="ChangeRecord"/>s of one node.</summary>
/// <param name="Lsn">Where the next page begins.</param>
/// <param name="LostUntilMs">Changes before this page were lost, all committed by this Unix time; 0 if none were.</param>
/// <param name="ThroughMs">The node committed nothing before this Unix time that a later page has.</param>
/// <param name="HasMore">The page was full.</param>
/// <param name="Records">In the order of the WAL.</param>
internal sealed record ChangePage(ulong Lsn, long LostUntilMs, long ThroughMs, bool HasMore, List<byte[]> Records)
{
    /// <summary>A page ends with the record of the WAL that brings it to this size.</summary>
    public const int FullBytes = 2 << 20;

    public static ChangePage Read(ref ByteReader reader) => new(
        reader.Varint(), (long)reader.Varint(), (long)reader.Varint(), reader.Bool(),
        BackupMessage.ReadAll(ref reader, static (ref reader) => reader.Bytes(int.MaxValue).ToArray()));

    public void Write(ByteWriter writer)
    {
        writer.Varint(Lsn);
        writer.Varint((ulong)LostUntilMs);
        writer.Varint((ulong)ThroughMs);
        writer.Bool(HasMore);
        Records.ForEach(record => writer.Bytes(record));
    }
}

/// <summary>The latest commits of a store, in memory, for the archive. The store's thread adds; any thread reads.</summary>
/// <remarks>
/// It is off until <see cref="Start"/>, and goes off again when it overflows long after the last read. Positions are
/// LSNs of the WAL, so a reader that had everything before a restart can tell that it missed nothing. A reader
/// that is further behind gets <see cref="LoggedChanges"/>, if the WAL is held.
/// </remarks>
internal sealed class ChangeBacklog(TimeProvider time, long maxBytes = 64 << 20)
{
    private const int EntryBytes = 64;

    private static readonly TimeSpan Abandoned = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly List<Entry> _staged = [];
    private List<Entry> _entries = [];
    private int _first;
    private long _bytes;
    private ulong _floor; // all changes after this LSN are kept
    private long _floorMs;
    private ulong _committed;
    private long _lastRead;
    private volatile bool _isOn;

    public bool IsOn => _isOn;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Keeps what comes after an LSN that is committed. On the store's thread.</summary>
    public void Start(ulong lsn)
    {
        lock (_gate)
        {
            if (!_isOn)
            {
                (_floor, _committed, _floorMs, _lastRead, _isOn) = (lsn, lsn, NowMs, time.GetTimestamp(), true);
            }
        }
    }

    public void Stage(ulong lsn, Policy policy, PointBatch batch, HybridTime version)
    {
        if (_isOn)
        {
            _staged.Add(new(lsn, 0, ChangeRecord.Of(NowMs, policy, batch, version)));
        }
    }

    public void Stage(ulong lsn, IEnumerable<SchemaRecord> records)
    {
        if (_isOn)
        {
            _staged.AddRange(ChangeRecord.Of(NowMs, records).Select(record => new Entry(lsn, 0, record)));
        }
    }

    public void StageGroups(ulong lsn, Policy policy, ReadOnlySpan<byte> groups)
    {
        if (_isOn)
        {
            var records = ChangeRecord.OfGroups(NowMs, policy.Database.Name, policy.Settings.Name, groups);
            _staged.AddRange(records.Select(record => new Entry(lsn, 0, record)));
        }
    }

    /// <summary>What was staged is durable up to this LSN, and not yet acknowledged.</summary>
    public void Commit(ulong lsn)
    {
        if (!_isOn)
        {
            return;
        }

        lock (_gate)
        {
            var nowMs = NowMs;
            foreach (var entry in _staged)
            {
                _entries.Add(entry with { CommittedMs = nowMs });
                _bytes += EntryBytes + entry.Record.Length;
            }

            _staged.Clear();
            _committed = lsn;
            if (_bytes > maxBytes)
            {
                Trim();
            }
        }
    }

    /// <summary>The changes after an LSN; without one, only the position of now. Null while it is off.</summary>
    public ChangePage? Read(ulong? after)
    {
        lock (_gate)
        {
            if (!_isOn)
            {
                return null;
            }

            _lastRead = time.GetTimestamp();
            var isLost = after < _floor || after > _committed;
            var (records, bytes) = (new List<byte[]>(), 0L);
            var next = IndexAfter(isLost ? _floor : after ?? _committed);
            for (; next < _entries.Count && (bytes < ChangePage.FullBytes || SharesLsn(next)); next++)
            {
                records.Add(_entries[next].Record);
                bytes += _entries[next].Record.Length;
            }

            return next < _entries.Count
                ? new(_entries[next - 1].Lsn, isLost ? _floorMs : 0, _entries[next].CommittedMs - 1, true, records)
                : new(_committed, isLost ? _floorMs : 0, NowMs - 1, false, records);
        }
    }

    private bool SharesLsn(int index) => _entries[index].Lsn == _entries[index - 1].Lsn;

    private int IndexAfter(ulong lsn)
    {
        var (low, high) = (_first, _entries.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _entries[middle].Lsn <= lsn ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private void Trim()
    {
        if (time.GetElapsedTime(_lastRead) > Abandoned)
        {
            (_entries, _first, _bytes, _isOn) = ([], 0, 0, false);
            return;
        }

        for (; _bytes > maxBytes; _first++)
        {
            var oldest = _entries[_first];
            (_floor, _floorMs, _entries[_first]) = (oldest.Lsn, oldest.CommittedMs, default);
            _bytes -= EntryBytes + oldest.Record.Length;
        }

        if (_first > _entries.Count / 2)
        {
            _entries.RemoveRange(0, _first);
            _first = 0;
        }
    }

    private readonly record struct Entry(ulong Lsn, long CommittedMs, byte[] Record);
}
