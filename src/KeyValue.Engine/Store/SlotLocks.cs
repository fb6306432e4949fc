using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Locks any number of tables for one command, transaction or script, and logs their effects as one
/// record.</summary>
/// <remarks>Each keyspace has one instance. It is its own lock, taken before any table's, and only its holder may lock
/// several tables. Tables can therefore be joined on demand, in any order, without deadlock. They stay locked until the
/// last <see cref="Exit"/>.</remarks>
internal sealed class SlotLocks(Keyspace keys)
{
    private const int KeptBytes = 1 << 20;

    private readonly bool[] _isJoined = new bool[Tables.Count];
    private readonly List<SlotTable> _joined = [];
    private readonly List<SlotTable> _changed = [];
    private readonly int?[] _counted = new int?[Tables.Count]; // each table's share of _openBytes
    private readonly List<SlotTable> _uncounted = []; // joined, or joined again, since the last count
    private readonly bool[] _isMoved = new bool[Tables.Count];
    private readonly List<SlotTable> _moved = [];
    private long _openBytes;

    /// <summary>The next record. Until it is appended, it has only moves and their tables' earlier effects.</summary>
    private ByteWriter _record = new();

    private int _depth;

    /// <summary>Whether several tables' effects may share a record. If not, each table gets its own.</summary>
    public bool IsAtomic { get; private set; }

    /// <summary><see cref="Keyspace.WriteRefusal"/> when the hold began, so that a script runs whole or not at
    /// all.</summary>
    public string? WriteRefusal { get; private set; }

    /// <summary>In the order in which they were joined.</summary>
    public IReadOnlyList<SlotTable> Joined => _joined;

    /// <summary>The newest record that this hold appended; 0 if none.</summary>
    public ulong WrittenLsn { get; private set; }

    /// <summary>The newest record of any joined table.</summary>
    public ulong LastLsn
    {
        get
        {
            var last = 0UL;
            foreach (var table in _joined)
            {
                last = Math.Max(last, table.LastLsn);
            }

            return last;
        }
    }

    private bool HasParts => _changed.Count > 0 || _moved.Count > 0;

    /// <summary>Holds may nest. On the outermost call, the caller must hold no table lock.</summary>
    public Hold Enter()
    {
        Monitor.Enter(this);
        if (_depth++ == 0)
        {
            (IsAtomic, WriteRefusal, WrittenLsn) = (keys.IsStandalone, keys.WriteRefusal, 0);
        }

        return new Hold(this);
    }

    /// <summary>Locks a table until the hold ends. Its effects wait for <see cref="Commit"/>.</summary>
    public SlotTable Join(int slot)
    {
        var table = keys.Table(slot);
        if (!_isJoined[slot])
        {
            Monitor.Enter(table);
            _isJoined[slot] = true;
            _joined.Add(table);
            _uncounted.Add(table);
            table.BeginRecord();
        }

        Uncount(table);
        return table;
    }

    /// <summary>The length of the effects that wait for <see cref="Commit"/>.</summary>
    /// <remarks>Each command joins the tables that it changes, so only those joined since the last call are looked
    /// at.</remarks>
    public long CountOpenBytes()
    {
        foreach (var table in _uncounted)
        {
            var length = table.OpenRecord?.Length ?? 0;
            (_openBytes, _counted[table.Slot]) = (_openBytes + length, length);
        }

        _uncounted.Clear();
        return _openBytes + _record.Length;
    }

    public List<SlotTable> JoinDatabase(int database)
    {
        var (first, end) = Tables.Of(database);
        return [.. Enumerable.Range(first, end - first).Select(Join)];
    }

    /// <summary>Whether a move of this table is not in the log yet. It needs only the table's lock.</summary>
    public bool HasOpenMove(SlotTable table) => _isMoved[table.Slot];

    /// <summary>Whether a move between these joined tables fits into the next record.</summary>
    public bool HasRoomForMove(SlotTable from, SlotTable to) => IsAtomic && keys.Log is { IsFollowing: false } log
        && (long)_record.Length + (from.OpenRecord?.Length ?? 0) + (to.OpenRecord?.Length ?? 0) <= log.SplitBytes;

    /// <summary>Logs a move between two joined tables, after their effects so far and before their later ones.</summary>
    public void RecordMove(KeyMove move)
    {
        if (_moved.Count == 0)
        {
            _record.UInt16(RecordParts.Moving);
        }

        EndPart(Join(move.From));
        EndPart(Join(move.To));
        var part = EffectWriter.Rent();
        move.Write(part);
        _record.Bytes(part.Written);
        part.Return();
    }

    /// <summary>Appends the moves so far, for a table that must append its later effects by itself.</summary>
    public void CommitMoves() => Append(isLast: false);

    /// <summary>Appends the effects so far to the log. The tables stay locked.</summary>
    public void Commit()
    {
        long bytes = _record.Length;
        foreach (var table in _joined)
        {
            Uncount(table);
            if (table.OpenRecord is not { } part)
            {
                continue;
            }

            if (HasParts && (!IsAtomic || bytes + part.Length > keys.Log!.SplitBytes))
            {
                Append(isLast: false);
                bytes = 0;
            }

            _changed.Add(table);
            bytes += part.Length;
        }

        if (HasParts)
        {
            Append(isLast: true);
        }
    }

    private void Uncount(SlotTable table)
    {
        if (_counted[table.Slot] is { } counted)
        {
            (_openBytes, _counted[table.Slot]) = (_openBytes - counted, null);
            _uncounted.Add(table);
        }
    }

    private void EndPart(SlotTable table)
    {
        if (table.OpenRecord is { } part)
        {
            _record.Bytes(part.Written);
            table.DropOpenRecord();
        }

        if (!_isMoved[table.Slot])
        {
            _isMoved[table.Slot] = true;
            _moved.Add(table);
        }
    }

    private void Append(bool isLast)
    {
        var isOfOneTable = _changed.Count == 1 && _moved.Count == 0;
        WrittenLsn = keys.Log!.Record(isOfOneTable ? _changed[0].OpenRecord!.Written : Combine(), isLast);
        foreach (var table in _changed)
        {
            table.Recorded(WrittenLsn);
        }

        foreach (var table in _moved)
        {
            (table.LastLsn, _isMoved[table.Slot]) = (WrittenLsn, false);
        }

        _changed.Clear();
        _moved.Clear();
        _record = _record.Length > KeptBytes ? new ByteWriter() : _record;
        _record.Clear();
    }

    private ReadOnlySpan<byte> Combine()
    {
        if (_moved.Count == 0)
        {
            _record.Clear();
            _record.UInt16(RecordParts.Spanning);
        }

        foreach (var table in _changed)
        {
            _record.Bytes(table.OpenRecord!.Written);
        }

        return _record.Written;
    }

    private void Exit()
    {
        try
        {
            if (--_depth == 0)
            {
                Commit();
                Release();
            }
        }
        finally
        {
            Monitor.Exit(this);
        }
    }

    private void Release()
    {
        foreach (var table in _joined)
        {
            table.EndRecord();
            _isJoined[table.Slot] = false;
            Monitor.Exit(table);
        }

        _joined.Clear();
        _uncounted.Clear();
    }

    /// <summary>Disposing it commits and unlocks.</summary>
    internal readonly struct Hold(SlotLocks? locks) : IDisposable
    {
        public void Dispose() => locks?.Exit();
    }
}
