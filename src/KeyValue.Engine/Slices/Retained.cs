using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>Memory that has left its slot and is freed by the last reader that needs it.</summary>
internal sealed class Retained(Action free)
{
    private int _holders;

    public Retained(Entry entry)
        : this(() => Garbage.Retire(entry))
    {
    }

    public Retained(HashIndex keys)
        : this(() => Garbage.Retire(keys))
    {
    }

    public Retained Hold()
    {
        Interlocked.Increment(ref _holders);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            free();
        }
    }
}
