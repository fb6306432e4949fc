using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.Backup.Keys;

/// <summary>Finds the <see cref="MovedValues"/> of one shard, by replaying the tables that they left.</summary>
/// <remarks>Each table is replayed once, and freed after its last move. Another one is begun meanwhile only if this
/// one needs a value from it.</remarks>
internal sealed class MoveSources(IRestoreSource source, ShardHistory shard, SlotSpill changes, MovedValues values)
    : IDisposable
{
    private const int SpillBytes = 4 << 20;

    private readonly SlotSpill _copies = new(Path.Combine(source.Scratch, "move-sources"), SpillBytes);
    private readonly Dictionary<long, StoredMove> _moves = shard.Moves.ToDictionary(move => move.Order);
    private readonly Dictionary<int, Replay> _replays = [];
    private readonly Keyspace _sources = new();
    private readonly Keyspace _targets = new();

    public async Task FindAsync(IEnumerable<PlannedPart> parts, CancellationToken cancellation)
    {
        var byTable = shard.Moves.ToLookup(move => move.From);
        bool HasSource(PlannedPart part) => Enumerable.Range(part.Tables.Start, part.Tables.Count).Any(byTable.Contains);
        foreach (var part in parts.Where(HasSource))
        {
            await foreach (var (slot, run, record) in part.ReadAsync(source, cancellation))
            {
                if (byTable.Contains(slot) && ReferenceEquals(run, shard.Slots[slot].Run))
                {
                    _copies.Add(slot, shard.Number, 0, record.Span);
                }
            }
        }

        foreach (var moves in byTable)
        {
            _replays.Add(moves.Key, new Replay(new(moves), RecordsOf(moves.Key).GetEnumerator()));
        }

        foreach (var moves in byTable)
        {
            Find(moves.Last(), cancellation);
        }
    }

    public void Dispose() => _copies.Dispose();

    private IEnumerable<SpilledRecord> RecordsOf(int table) =>
        _copies.Read(table).Concat(changes.Read(table)).Where(record => record.Shard == shard.Number);

    /// <summary>A move needs only earlier ones, so this ends.</summary>
    private void Find(StoredMove last, CancellationToken cancellation)
    {
        var wanted = new Stack<StoredMove>([last]);
        while (wanted.TryPeek(out var move))
        {
            cancellation.ThrowIfCancellationRequested();
            if (values.Has(move.Order))
            {
                wanted.Pop();
            }
            else if (FindNext(_sources.Table(move.From), _replays[move.From]) is { } needed)
            {
                wanted.Push(needed);
            }
        }
    }

    /// <summary>Stores the next value that leaves the table, or returns a move whose value must arrive first.</summary>
    private StoredMove? FindNext(SlotTable table, Replay replay)
    {
        var next = replay.Moves.Peek();
        if (next.Since > replay.Since)
        {
            table.Clear();
            replay.Since = next.Since;
        }

        for (; ; replay.Waiting = null)
        {
            KeyMessages.RequireStored(replay.Waiting is not null || replay.Records.MoveNext());
            var record = replay.Waiting ??= replay.Records.Current;
            if (record.Order < replay.Since)
            {
                continue;
            }

            var isMove = KeyMove.TryRead(record.Bytes.Span, out var move);
            if (isMove && record.Order == next.Order)
            {
                Store(table, move, replay);
                return null;
            }

            if (isMove && move.To == table.Slot && !values.Has(record.Order))
            {
                return _moves[record.Order];
            }

            values.Apply(table, record);
        }
    }

    private void Store(SlotTable table, KeyMove move, Replay replay)
    {
        var target = _targets.Table(move.To);
        KeyMessages.RequireStored(table.MoveTo(move.Key, target, move.Name));
        values.Add(replay.Moves.Dequeue().Order, target);
        target.Clear();
        replay.Waiting = null;
        if (replay.Moves.Count == 0)
        {
            table.Clear();
            replay.Records.Dispose();
            _replays.Remove(table.Slot);
        }
    }

    /// <summary>How far one table has come.</summary>
    private sealed record Replay(Queue<StoredMove> Moves, IEnumerator<SpilledRecord> Records)
    {
        /// <summary>Read, but not applied.</summary>
        public SpilledRecord? Waiting { get; set; }

        /// <summary>The records before this place were flushed.</summary>
        public long Since { get; set; }
    }
}
