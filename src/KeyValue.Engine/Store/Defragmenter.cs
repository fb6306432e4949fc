using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Walks a keyspace in small steps and moves blocks out of sparse slabs to free those slabs.</summary>
/// <remarks>A step holds one slot's lock, so the caller must hold none. Thread-safe.</remarks>
internal sealed class Defragmenter(Keyspace keys)
{
    private const long LeastWaste = 4 << 20;

    private readonly Lock _gate = new();

    /// <summary>Keys of the current slot whose contents need more steps.</summary>
    private readonly Queue<(byte[] Key, ulong Cursor)> _unfinished = new();
    private int _slot = Tables.Count;
    private ulong _cursor;
    private bool _isSlotWalked;

    /// <summary>Waste that the last pass left. Another pass would not remove it.</summary>
    private long _floor;
    private long _wasteAtStart;

    public bool IsRunning => _slot < Tables.Count;

    /// <summary>Starts a pass if waste has grown by a sixteenth of the heap. True if a pass is running.</summary>
    public bool StartIfNeeded()
    {
        lock (_gate)
        {
            if (!IsRunning)
            {
                var waste = _wasteAtStart = SlabHeap.ReclaimableBytes;
                _floor = Math.Min(_floor, waste);
                _slot = waste - _floor > Math.Max(LeastWaste, SlabHeap.ActiveBytes / 16) ? 0 : _slot;
            }

            return IsRunning;
        }
    }

    public void RunPass()
    {
        lock (_gate)
        {
            _unfinished.Clear();
            (_slot, _cursor, _isSlotWalked) = (0, 0, false);
        }

        while (Step())
        {
        }
    }

    /// <summary>Visits about 64 keys or members. False once no pass is running.</summary>
    public bool Step()
    {
        lock (_gate)
        {
            while (IsRunning && (keys.CountIn(_slot) == 0 || (_isSlotWalked && _unfinished.Count == 0)))
            {
                _unfinished.Clear();
                (_slot, _cursor, _isSlotWalked) = (_slot + 1, 0, false);
                _floor = IsRunning ? _floor : LastingWaste();
            }

            if (IsRunning)
            {
                Step(keys.Table(_slot));
            }

            return IsRunning;
        }
    }

    /// <summary>A pass leaves up to 1/8 of slab bytes wasted. Any more is new, unless it changed nothing.</summary>
    private long LastingWaste()
    {
        var waste = SlabHeap.ReclaimableBytes;
        return Math.Abs(waste - _wasteAtStart) < LeastWaste / 4 ? waste : Math.Min(waste, SlabHeap.ActiveBytes / 8);
    }

    private void Step(SlotTable table)
    {
        lock (table)
        {
            if (!_unfinished.TryDequeue(out var value))
            {
                _cursor = table.Defragment(_cursor, _unfinished);
                _isSlotWalked = _cursor == 0;
            }
            else if (table.Defragment(value.Key, value.Cursor) is not 0 and var next)
            {
                _unfinished.Enqueue((value.Key, next));
            }
        }
    }
}
