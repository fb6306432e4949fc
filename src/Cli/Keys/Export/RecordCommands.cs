using Trefoil.Cli.Keys.Import;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.Cli.Keys.Export;

/// <summary>Repeats the records of a standalone cluster's log on the target. It keeps no keys.</summary>
/// <param name="target">Gets the commands.</param>
/// <param name="layout">The cluster's databases before the first record.</param>
internal sealed class RecordCommands(ValkeyTarget target, DatabaseLayout layout)
{
    private readonly StreamCommands _streams = new(target);

    /// <summary>The slots whose next effect clears them, and has already been repeated.</summary>
    private readonly HashSet<int> _cleared = [];

    private DatabaseLayout _layout = layout;

    /// <summary>Returns once the target has them.</summary>
    public void Run(List<ReadOnlyMemory<byte>> records)
    {
        records.ForEach(record => Add(record.Span));
        _streams.EndGroups();
        target.Flush();
    }

    private static ImportStopped Unreadable() =>
        new("the cluster has logged a write that this program cannot read. Use the node's version of trefoil.");

    private void Add(ReadOnlySpan<byte> record)
    {
        if (EpochRecord.TryRead(record, out _, out _))
        {
            return;
        }

        if (new EffectReader(record).IsClearAll)
        {
            _streams.EndGroups();
            target.Add("FLUSHALL", "ASYNC");
            return;
        }

        ClearSlotsAhead(record);
        foreach (var part in new RecordParts(record))
        {
            var effect = new EffectReader(part);
            while (effect.Next())
            {
                Add(ref effect);
            }

            if (effect.Failed)
            {
                throw Unreadable();
            }
        }
    }

    private void Add(ref EffectReader effect)
    {
        if (StreamEffects.Includes(effect.Kind))
        {
            _streams.Add(DatabaseOf(effect.Slot), effect.Kind, effect.Key.ToArray(), effect.Bytes());
            return;
        }

        _streams.EndGroups();
        if (effect.Slot == Tables.Catalog)
        {
            ChangeCatalog(ref effect);
            return;
        }

        target.Select(DatabaseOf(effect.Slot));
        if (effect.Kind == EffectKind.ClearSlot)
        {
            Clear(effect.Slot);
        }
        else if (effect.Kind == EffectKind.Move)
        {
            Move(effect.Slot, effect.Key, (int)effect.Number(), effect.Bytes());
        }
        else
        {
            Array.ForEach(ValueCommands.Of(ref effect) ?? throw Unreadable(), target.Add);
        }
    }

    private int DatabaseOf(int table) => _layout.Logical(Tables.DatabaseOf(table));

    /// <summary>Only RENAME changes the name, and only MOVE the database.</summary>
    private void Move(int from, ReadOnlySpan<byte> key, int to, ReadOnlySpan<byte> name)
    {
        if (DatabaseOf(from) == DatabaseOf(to))
        {
            target.Add("RENAME", key, name);
            return;
        }

        target.Select(DatabaseOf(to));
        target.Add("UNLINK", key.SequenceEqual(name) ? name : throw Unreadable());
        target.Select(DatabaseOf(from));
        target.Add("MOVE", key, DatabaseOf(to));
    }

    private void Clear(int table)
    {
        if (table > Tables.Catalog)
        {
            target.Add("FLUSHDB", "ASYNC");
        }
        else if (!_cleared.Remove(table))
        {
            RemoveKeysOf([table]);
        }
    }

    /// <summary>FLUSHDB is logged slot by slot. One scan serves all slots whose first effect clears them.</summary>
    private void ClearSlotsAhead(ReadOnlySpan<byte> record)
    {
        if (!RecordParts.Spans(RecordNote.Strip(record)))
        {
            return;
        }

        HashSet<int> touched = [];
        foreach (var part in new RecordParts(record))
        {
            var effect = new EffectReader(part);
            var isFirstOfSlot = effect.Slot < HashSlot.Count && touched.Add(effect.Slot);
            if (isFirstOfSlot && effect.Next() && effect.Kind == EffectKind.ClearSlot)
            {
                _cleared.Add(effect.Slot);
            }

            if (KeyMove.TryRead(part, out var move))
            {
                touched.Add(move.To);
            }
        }

        if (_cleared.Count > 0)
        {
            RemoveKeysOf(_cleared);
        }
    }

    private void RemoveKeysOf(HashSet<int> slots)
    {
        _streams.EndGroups();
        target.Select(_layout.Logical(0));
        var cursor = "0";
        do
        {
            var page = target.Ask("SCAN", cursor, "COUNT", 10_000).Items!;
            var keys = page[1].Items!.Select(key => key.Bytes.GetValueOrDefault());
            foreach (var key in keys.Where(key => slots.Contains(HashSlot.Of(key.Span))))
            {
                target.Add("UNLINK", key.Span);
            }

            cursor = page[0].Text!;
        }
        while (cursor != "0");
    }

    private void ChangeCatalog(ref EffectReader effect)
    {
        var isLayout = effect.Key.SequenceEqual(DatabaseLayout.Key);
        switch (effect.Kind)
        {
            case var _ when effect.Key.SequenceEqual(SourcePosition.Key):
                effect.Arguments();
                break;
            case EffectKind.SetString when isLayout:
                effect.Number();
                Arrange(DatabaseLayout.TryRead(effect.Bytes(), out var next) ? next : throw Unreadable());
                break;
            case EffectKind.SetString:
                effect.Number();
                target.Add("FUNCTION", "LOAD", "REPLACE", effect.Bytes());
                break;
            case EffectKind.Remove when isLayout:
                Arrange(default);
                break;
            case EffectKind.Remove:
                target.Add("FUNCTION", "DELETE", effect.Key[Tables.FunctionPrefix.Length..]);
                break;
            case EffectKind.ClearSlot:
                target.Add("FUNCTION", "FLUSH");
                Arrange(default);
                break;
            default:
                throw Unreadable();
        }
    }

    private void Arrange(DatabaseLayout wanted)
    {
        for (var database = 0; database < Tables.Databases; database++)
        {
            var holder = _layout.Logical(wanted.Physical(database));
            if (holder != database)
            {
                target.Add("SWAPDB", database, holder);
                _layout = _layout.Swapped(database, holder);
            }
        }
    }
}
