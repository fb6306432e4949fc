using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>Walks a large hash, set or sorted set. A member changed before it is read is saved and skipped.</summary>
internal abstract class MemberWalk(KeyEntry entry, int count) : ValueWalk(entry, count)
{
    /// <summary>Alternating members and values.</summary>
    private readonly ListValue _saved = ListValue.Create([]);

    /// <summary>The expiries of the saved members, if <see cref="ValueHead.HasFieldExpiries"/>.</summary>
    private readonly Queue<long> _savedExpiries = [];

    /// <summary>Members that were written since the walk was made, and still exist.</summary>
    protected ByteSet Written { get; } = new();

    /// <summary>The member, which need not exist, is about to be set or removed.</summary>
    public void Changing(KeyEntry value, ReadOnlySpan<byte> member, bool removes)
    {
        Span<byte> score = stackalloc byte[sizeof(double)];
        var isFirst = removes ? !Written.Remove(member) : Written.Add(member);
        if (isFirst && IsAhead(value, member, score, out var old))
        {
            _saved.Insert(_saved.Count, member);
            _saved.Insert(_saved.Count, old);
            if (Head.HasFieldExpiries)
            {
                _savedExpiries.Enqueue(value.Hash!.Value.ExpiryOf(member));
            }
        }
    }

    public sealed override long Read(KeyEntry value, ISlotSink sink, long work)
    {
        var done = 0L;
        while (done < work && _saved.Count > 0)
        {
            done += Give(
                sink, _saved[0], _saved[1], Head.HasFieldExpiries ? _savedExpiries.Dequeue() : Entry.NoExpiry);
            _saved.RemoveRange(0, 2);
        }

        while (done < work && Left > 0)
        {
            done += Advance(value, sink, work - done);
        }

        return done;
    }

    public override void Dispose()
    {
        Garbage.Retire(_saved.Entry);
        Written.Dispose();
        base.Dispose();
    }

    /// <summary>Whether the member exists and the cursor has not passed it; if so, its value.</summary>
    protected abstract bool IsAhead(
        KeyEntry value, ReadOnlySpan<byte> member, Span<byte> score, out ReadOnlySpan<byte> old);

    /// <summary>Advances the cursor and returns the work done.</summary>
    protected abstract long Advance(KeyEntry value, ISlotSink sink, long work);
}
