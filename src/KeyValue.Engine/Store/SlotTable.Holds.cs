using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Fencing, freezing and importing during slot migration.</summary>
internal sealed partial class SlotTable
{
    /// <summary>The frozen bit of <see cref="_bars"/>. The lower bits count the fences.</summary>
    private const int HeldBar = 1 << 30;

    private int _bars;
    private bool _isImporting;

    /// <summary>The slot is fenced or frozen. The lock holder must check which before running a command.</summary>
    internal bool IsBarred => _bars != 0;

    /// <summary>True while the empty slot is being assigned to another node. No key may be added to it.</summary>
    internal bool IsFenced => Fences > 0;

    /// <summary>Number of ownership changes in progress that expect the slot to be empty.</summary>
    internal int Fences
    {
        get => _bars & ~HeldBar;
        set => _bars = (_bars & HeldBar) | value;
    }

    /// <summary>Frozen: no command runs on the slot and nothing is logged for it until its owner is known.</summary>
    internal bool IsHeld
    {
        get => (_bars & HeldBar) != 0;
        set => _bars = value ? _bars | HeldBar : _bars & ~HeldBar;
    }

    /// <summary>Expiry and eviction are suspended, because the slot is frozen or hidden.</summary>
    private bool IsQuiet => IsHeld || _owner.IsHidden(_slot);

    /// <summary>Breaks all watches and invalidates client caches, since the slot's values may change unseen.</summary>
    internal void AbortWatches()
    {
        foreach (var watch in _watches ?? [])
        {
            watch.IsBroken = true;
        }

        Tracking?.Flush();
    }

    /// <summary>Removes all keys of the slot and logs it. Does nothing if the slot is empty.</summary>
    internal void RemoveAll()
    {
        if (_index.Count == 0)
        {
            return;
        }

        RecordClear();
        Clear();
    }

    /// <summary>Applies another node's record and appends it to the log unchanged. Effects mean the same on every node,
    /// so the log is locked only for a byte copy. Returns false if this version does not know an effect's kind; the
    /// record may be partly applied, so the slot is then cleared and the clearing is logged.</summary>
    internal bool Import(ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        var isKnown = true;
        _isImporting = true;
        try
        {
            while (isKnown && effect.Next())
            {
                isKnown = Apply(ref effect);
            }
        }
        finally
        {
            _isImporting = false;
        }

        if (!isKnown || effect.Failed)
        {
            RecordClear();
            Clear();
            return false;
        }

        LastLsn = _owner.Log!.Record(record);
        return true;
    }

    /// <summary>Applies one effect of another cluster, and adds it unchanged to the open record. False if it does not
    /// fit this table's keys.</summary>
    internal bool Repeat(ref EffectReader effect)
    {
        var unread = effect;
        _isImporting = true;
        try
        {
            if (!Apply(ref effect))
            {
                return false;
            }
        }
        finally
        {
            _isImporting = false;
        }

        BeginEffect(effect.Kind, effect.Key)?.Arguments(unread.Arguments());
        return true;
    }

    internal void RecordClear()
    {
        if (BeginEffect(EffectKind.ClearSlot, default) is not null)
        {
            End();
        }
    }
}
