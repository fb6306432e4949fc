using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Finds the flushes in the archived logs of keys.</summary>
/// <remarks>A shard also clears a slot that it imports or has lost, but does not own it then.</remarks>
internal sealed class KeyActs : IActReader
{
    private readonly Dictionary<NodeId, SlotRole[]> _roles = [];
    private readonly HashSet<(NodeId Shard, int Physical)> _used = []; // databases that may have keys
    private readonly Dictionary<(long AtMs, string Command), SortedSet<int>> _flushes = [];
    private DatabaseLayout _layout;

    public string Model => "keys";

    public IEnumerable<DestructiveAct> Acts => _flushes.Select(flush => new DestructiveAct(
        flush.Key.AtMs, $"{flush.Key.Command} {(flush.Value.Count == 1 ? "of database" : "of databases")} "
            + string.Join(", ", flush.Value),
        [.. flush.Value.Select(database => new KeySelection(database))]));

    /// <summary>Whether a WAL record empties a table.</summary>
    public static bool Clears(ReadOnlySpan<byte> record)
    {
        foreach (var part in new RecordParts(record))
        {
            var effect = new EffectReader(part);
            while (effect.Next() && effect.Kind != EffectKind.ClearSlot)
            {
                effect.Arguments();
            }

            if (effect.IsClearAll || effect.Kind == EffectKind.ClearSlot)
            {
                return true;
            }
        }

        return false;
    }

    public async Task BeginAsync(IRestoreSource backup, CancellationToken cancellation)
    {
        using var plan = new RestorePlan(backup);
        await plan.ReadAsync(cancellation);
        _layout = (await StoredCatalog.ReadAsync(backup, plan, cancellation)).Layout;
        foreach (var run in plan.Parts.SelectMany(part => part.Runs).Where(run => run.IsServed))
        {
            var section = run.Section!;
            if (section.First < HashSlot.Count)
            {
                RolesOf(section.Shard).AsSpan(section.First, section.Positions.Count).Fill(section.Role);
            }

            if (run.Records > 0)
            {
                _used.Add((section.Shard, Tables.DatabaseOf(section.First)));
            }
        }
    }

    public void Read(ReadOnlyMemory<byte> change)
    {
        var reader = new ChangeReader(change.Span);
        while (reader.Next())
        {
            if (reader.Kind == ChangeEntry.Slots)
            {
                _roles[reader.Shard] = ShardHistory.RolesIn(reader.Bytes);
            }
            else if (reader.Kind == ChangeEntry.Record && !EpochRecord.TryRead(reader.Bytes, out _, out _))
            {
                Read(reader.Shard, reader.TimeMs, reader.Bytes);
            }
        }

        KeyMessages.RequireStored(!reader.Failed);
    }

    private SlotRole[] RolesOf(NodeId shard) =>
        _roles.TryGetValue(shard, out var roles) ? roles : _roles[shard] = new SlotRole[HashSlot.Count];

    private void Read(NodeId shard, long atMs, ReadOnlySpan<byte> record)
    {
        if (new EffectReader(record).IsClearAll)
        {
            foreach (var used in _used.Where(used => used.Shard == shard).ToList())
            {
                Note(atMs, "FLUSHALL", used.Physical);
                _used.Remove(used);
            }

            return;
        }

        foreach (var part in new RecordParts(record))
        {
            var effect = new EffectReader(part);
            if (effect.Slot == Tables.Catalog)
            {
                ReadLayout(effect);
                continue;
            }

            var physical = Tables.DatabaseOf(effect.Slot);
            _used.Add((shard, physical));
            if (Clears(part) && (physical > 0 || RolesOf(shard)[effect.Slot] == SlotRole.Owner))
            {
                Note(atMs, "FLUSHDB", physical);
            }
        }
    }

    private void ReadLayout(EffectReader effect)
    {
        while (effect.Next())
        {
            var arguments = new ByteReader(effect.Arguments());
            if (effect.Kind == EffectKind.ClearSlot || effect.Key.SequenceEqual(DatabaseLayout.Key))
            {
                arguments.UInt64(); // the expiry time; a removal has no arguments, and leaves the identity
                _layout = DatabaseLayout.TryRead(arguments.Bytes(int.MaxValue), out var layout) ? layout : default;
            }
        }
    }

    private void Note(long atMs, string command, int physical)
    {
        _flushes.TryAdd((atMs, command), []);
        _flushes[(atMs, command)].Add(_layout.Logical(physical));
    }
}
