using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Some keys and some whole tables: what the tail of a log has touched, and must be rebuilt without it.</summary>
/// <remarks>Once it is filled, any number of threads may ask it. <see cref="Narrow"/> is for one thread.</remarks>
internal sealed class KeySelection
{
    private readonly HashSet<byte[]>?[] _keys = new HashSet<byte[]>?[Tables.Count];
    private readonly bool[] _isWhole = new bool[Tables.Count];
    private readonly List<(int Table, byte[] Key)> _sources = [];
    private readonly EffectWriter _narrowed = new();

    /// <summary>Whether a selected key has taken its value from a key that is not selected.</summary>
    public bool LacksSources => _sources.Count > 0;

    public bool IsWhole(int table) => _isWhole[table];

    public bool Touches(int table) => _isWhole[table] || _keys[table] is not null;

    public bool Contains(int table, ReadOnlySpan<byte> key) =>
        _isWhole[table] || _keys[table]?.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key) == true;

    public IEnumerable<byte[]> KeysOf(int table) => _keys[table] ?? [];

    /// <summary>Selects all that a record changes.</summary>
    public void AddChangesOf(ReadOnlySpan<byte> record)
    {
        if (EpochRecord.TryRead(record, out _, out _))
        {
            return;
        }

        foreach (var part in new RecordParts(record))
        {
            if (KeyMove.TryRead(part, out var move))
            {
                Add(move.To, move.Name);
            }

            var effect = new EffectReader(part);
            while (effect.Next())
            {
                _isWhole[effect.Slot] |= effect.Kind == EffectKind.ClearSlot || effect.Slot == Tables.Catalog;
                Add(effect.Slot, effect.Key);
                if (effect.Kind == EffectKind.Rename)
                {
                    Add(effect.Slot, effect.Bytes());
                }
                else
                {
                    effect.Arguments();
                }
            }

            if (effect.IsClearAll || effect.Failed)
            {
                AddAll();
            }
        }
    }

    public void AddAll() => Array.Fill(_isWhole, true);

    /// <summary>Selects the sources that <see cref="Narrow"/> has missed, or their whole tables.</summary>
    public void AddSources(bool wholeTables)
    {
        foreach (var (table, key) in _sources)
        {
            _isWhole[table] |= wholeTables;
            Add(table, key);
        }

        _sources.Clear();
    }

    /// <summary>A single-table record without its effects on other keys; empty if none is left.</summary>
    /// <remarks>The result is valid until the next call.</remarks>
    public ReadOnlySpan<byte> Narrow(ReadOnlySpan<byte> part)
    {
        if (KeyMove.TryRead(part, out var move))
        {
            NoteSource(move.From, move.Key, move.To, move.Name);
            return Contains(move.From, move.Key) ? part : default;
        }

        var table = RecordParts.TableOf(part);
        if (table >= Tables.Count || _isWhole[table])
        {
            return part;
        }

        _narrowed.Clear();
        var effect = new EffectReader(part);
        while (_keys[table] is not null && effect.Next())
        {
            if (Concerns(effect))
            {
                _narrowed.Begin(table, effect.Kind, effect.Key);
                _narrowed.Arguments(effect.Arguments());
            }
            else
            {
                effect.Arguments();
            }
        }

        return effect.Failed ? part : _narrowed.Written;
    }

    /// <summary>Reads a copy of the reader, so the caller's stays at the arguments.</summary>
    private bool Concerns(EffectReader effect)
    {
        var (table, isSelected) = (effect.Slot, Contains(effect.Slot, effect.Key));
        if (effect.Kind is not (EffectKind.Rename or EffectKind.Copy))
        {
            return isSelected || effect.Kind == EffectKind.ClearSlot;
        }

        var other = effect.Bytes();
        var source = effect.Kind == EffectKind.Rename ? effect.Key : other;
        var target = effect.Kind == EffectKind.Rename ? other : effect.Key;
        NoteSource(table, source, table, target);
        return isSelected;
    }

    private void NoteSource(int from, ReadOnlySpan<byte> source, int to, ReadOnlySpan<byte> target)
    {
        if (Contains(to, target) && !Contains(from, source))
        {
            _sources.Add((from, source.ToArray()));
        }
    }

    private void Add(int table, ReadOnlySpan<byte> key) =>
        (_keys[table] ??= new HashSet<byte[]>(ByteComparer.Instance)).GetAlternateLookup<ReadOnlySpan<byte>>().Add(key);
}
