using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>Walks a large list from its head. Elements have no names, so the walk tracks their positions.</summary>
/// <remarks>Runs cover the list in order: elements to read, and elements to skip because they are new or already read.
/// Between them are runs of elements that were removed before they were read.</remarks>
internal sealed class ListWalk : ValueWalk
{
    private readonly LinkedList<Run> _runs = [];

    /// <summary>The last run, which is always empty and marks the end of the list.</summary>
    private readonly LinkedListNode<Run> _end;

    /// <summary>The last run looked up, and its position. LREM removes many elements in one direction.</summary>
    private (LinkedListNode<Run> Node, int At) _finger;
    private int _length;

    public ListWalk(KeyEntry entry)
        : base(entry, entry.List!.Value.Count)
    {
        _length = Head.Count;
        _finger = (_runs.AddLast(new Run { Length = _length, IsWanted = true }), 0);
        _end = _runs.AddLast(new Run());
    }

    /// <summary>An element is about to be inserted at this position.</summary>
    public void Inserting(int index)
    {
        var next = Split(index);
        _finger = (next, index + 1);
        _length++;
        if (next.Previous?.Value is { IsWanted: false, Saved: null } before)
        {
            before.Length++;
        }
        else if (next != _end && !next.Value.IsWanted)
        {
            next.Value.Length++;
            _finger.At = index;
        }
        else
        {
            _runs.AddBefore(next, new Run { Length = 1 });
        }
    }

    /// <summary>Elements are being removed at this position. <paramref name="source"/> is the list before the removal.
    /// If <paramref name="shared"/> is given, the source holds only the removed elements and is retained instead of
    /// copied.</summary>
    public void Removing(int index, int count, ListValue source, Retained? shared = null)
    {
        var (node, end) = (Split(index), Split(index + count));
        for (var at = index; node != end;)
        {
            var (run, next) = (node.Value, node.Next!);
            if (run.IsWanted && shared is not null)
            {
                run.Saved = new Saved(source, shared.Hold()) { Start = at - index, End = at - index + run.Length };
            }
            else if (run.IsWanted)
            {
                Copy(source, at, node);
            }

            at += run.Length;
            (run.Length, run.IsWanted) = (0, false);
            if (run.Saved is null)
            {
                _runs.Remove(node);
            }

            node = next;
        }

        _finger = (end, index);
        _length -= count;
    }

    public override long Read(KeyEntry value, ISlotSink sink, long work)
    {
        var done = 0L;
        while (done < work && Left > 0)
        {
            // The first run absorbs everything that the walk has passed.
            if (_runs.First!.Value is not { IsWanted: false, Saved: null })
            {
                _runs.AddFirst(new Run());
            }

            var (passed, run) = (_runs.First.Value, _runs.First.Next!.Value);
            var length = run.Length;
            done += SliceLimits.ItemWork + Read(run, value.List!.Value, passed.Length, sink, work - done);
            passed.Length += length - run.Length;
            if (run.Length == 0 && run.Saved?.Start == run.Saved?.End)
            {
                run.Saved?.Memory.Release();
                _runs.Remove(_runs.First.Next);
            }
        }

        _finger = (_runs.First!, 0);
        return done;
    }

    public override void Dispose()
    {
        foreach (var run in _runs)
        {
            run.Saved?.Memory.Release();
        }

        base.Dispose();
    }

    /// <summary>Continues reading a run that begins at this list position.</summary>
    private long Read(Run run, ListValue list, int at, ISlotSink sink, long work)
    {
        if (run is { IsWanted: false, Saved: null })
        {
            run.Length = 0;
            return 0;
        }

        var (source, start, count) = run.Saved is { } saved
            ? (saved.List, saved.Start, saved.End - saved.Start)
            : (list, at, run.Length);
        var (done, read) = (0L, 0);
        var elements = source.From(start, forward: true);
        for (; done < work && read < count && elements.MoveNext(); read++)
        {
            done += Give(sink, elements.Current, default);
        }

        run.Length -= run.IsWanted ? read : 0;
        run.Saved?.Start += read;

        // Finding a position means counting chunks from the nearer end.
        return done + (Math.Min(start, source.Count - start) / 32);
    }

    /// <summary>Saves a run's elements, in a neighbouring run if possible, so pops do not add a run each.</summary>
    private static void Copy(ListValue list, int at, LinkedListNode<Run> node)
    {
        var before = node.Previous?.Value.Saved is { IsOwn: true } previous ? previous : null;
        var saved = before ?? (node.Next!.Value.Saved is { IsOwn: true } next ? next : node.Value.Saved = Saved.Own());
        var elements = list.From(at, forward: true);
        for (var (i, start) = (0, before?.End ?? 0); i < node.Value.Length && elements.MoveNext(); i++, saved.End++)
        {
            saved.List.Insert(start + i, elements.Current);
        }
    }

    /// <summary>The run that starts at this position, split off if necessary; or the end marker.</summary>
    private LinkedListNode<Run> Split(int index)
    {
        var distance = Math.Abs(index - _finger.At);
        var (node, at) = index < distance ? (_runs.First!, 0) : _length - index < distance ? (_end, _length) : _finger;
        while (at > index)
        {
            node = node.Previous!;
            at -= node.Value.Length;
        }

        while (node != _end && at + node.Value.Length <= index)
        {
            at += node.Value.Length;
            node = node.Next!;
        }

        if (at < index)
        {
            var run = node.Value;
            node = _runs.AddAfter(node, new Run { Length = at + run.Length - index, IsWanted = run.IsWanted });
            run.Length = index - at;
        }

        _finger = (node, index);
        return node;
    }

    private sealed class Run
    {
        /// <summary>Its elements in the list; 0 if it is saved.</summary>
        public int Length { get; set; }

        public bool IsWanted { get; set; }

        public Saved? Saved { get; set; }
    }

    /// <summary>Removed elements that are still to be read: a range of a list that is in no slot.</summary>
    private sealed record Saved(ListValue List, Retained Memory, bool IsOwn = false)
    {
        public int Start { get; set; }

        public int End { get; set; }

        public static Saved Own()
        {
            var list = ListValue.Create([]);
            return new Saved(list, new Retained(list.Entry).Hold(), IsOwn: true);
        }
    }
}
