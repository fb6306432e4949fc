using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.KeyValue.Blocking;

/// <summary>The keys being migrated to another node, and the commands waiting for them. Thread-safe.</summary>
/// <remarks>A key is added, tested and removed under its slot's lock, so its state is stable under that lock. All
/// waiters retry whenever any key's transfer ends, because they are few and wait only for milliseconds.</remarks>
internal sealed class KeysInFlight
{
    private readonly Lock _lock = new();
    private readonly HashSet<byte[]> _keys = new(ByteComparer.Instance);
    private TaskCompletionSource? _landing;
    private int _count;

    /// <summary>Whether any key is in flight. This check is the only per-command cost.</summary>
    public bool Any => Volatile.Read(ref _count) > 0;

    /// <summary>False if the key is in flight already.</summary>
    public bool Add(byte[] key)
    {
        lock (_lock)
        {
            var added = _keys.Add(key);
            _count = _keys.Count;
            return added;
        }
    }

    public bool Contains(ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            return _keys.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key);
        }
    }

    /// <summary>Whether a key of these slots is in flight. The ranges must be in ascending order.</summary>
    public bool AnyIn(IReadOnlyList<SlotRange> slots)
    {
        lock (_lock)
        {
            return _keys.Any(key => slots.Contains(HashSlot.Of(key)));
        }
    }

    /// <summary>Ends the transfer of these keys, whatever its outcome, and wakes all waiters.</summary>
    public void Land(IEnumerable<byte[]> keys)
    {
        TaskCompletionSource? landing;
        lock (_lock)
        {
            _keys.ExceptWith(keys);
            _count = _keys.Count;
            (landing, _landing) = (_landing, null);
        }

        landing?.SetResult();
    }

    /// <summary>The task to await before retrying the command in the context; null if it may run.</summary>
    public Task? Obstacle(CommandContext context, CommandSpec spec)
    {
        if (context.Slot < 0)
        {
            // A write without keys, such as FLUSHALL, touches every key.
            return spec.Has(CommandFlags.Write) ? Landing(always: true) : null;
        }

        var keys = context.Keys;
        keys.Clear();
        KeyExtractor.TryFind(spec, context.Words, 0, keys);
        lock (_lock)
        {
            var inFlight = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();
            foreach (var (position, _) in keys)
            {
                if (inFlight.Contains(context[position]))
                {
                    return Landing(always: false);
                }
            }
        }

        return null;
    }

    private Task? Landing(bool always)
    {
        lock (_lock)
        {
            if (always && _count == 0)
            {
                return null;
            }

            _landing ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _landing.Task;
        }
    }
}
