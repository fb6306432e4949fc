using Trefoil.KeyValue.Output;

namespace Trefoil.Gateway.Keys;

/// <summary>Finds the copy of a message that other subscribers' backlogs have already. Thread-safe.</summary>
/// <remarks>Each subscriber has its own connection to a node, so a message arrives once for each. This is a
/// direct-mapped cache by content. A miss costs only a second copy.</remarks>
internal sealed class RecentMessages
{
    private const int Slots = 4096;

    private readonly Lock _lock = new();
    private readonly WeakReference<SharedMessage>?[] _slots = new WeakReference<SharedMessage>?[Slots];

    public SharedMessage Share(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        var index = hash.ToHashCode() & (Slots - 1);
        if (Find(index) is { } known && bytes.SequenceEqual(known.Bytes))
        {
            return known;
        }

        var message = new SharedMessage(bytes.ToArray());
        lock (_lock)
        {
            (_slots[index] ??= new(message)).SetTarget(message);
        }

        return message;
    }

    private SharedMessage? Find(int index)
    {
        lock (_lock)
        {
            return _slots[index] is { } slot && slot.TryGetTarget(out var message) ? message : null;
        }
    }
}
