using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>SORT and SORT_RO: sorts a list, set or sorted set by number or bytes, into a reply or a list.</summary>
internal sealed class SortCommands(Guard guard)
{
    /// <summary>A value for STORE is held here, in the list, and in the command's effects.</summary>
    private const int CopiesOfValue = 3;

    /// <summary>Its array, and its <see cref="Element"/> in a list that doubles.</summary>
    private const int BytesPerValue = 160;

    public IEnumerable<CommandBinding> Bindings =>
    [
        new("sort", context => Sort(context, mayStore: true)),
        new("sort_ro", context => Sort(context, mayStore: false)),
    ];

    private void Sort(CommandContext context, bool mayStore)
    {
        if (!SortOptions.TryParse(context, guard, mayStore, out var options))
        {
            return;
        }

        var entry = context.Read();
        if (entry is { Exists: true, List: null, Set: null, SortedSet: null })
        {
            context.Reply.Error(DataErrors.WrongType);
            return;
        }

        if (options.KeepsOrder && (options.Store > 0 || context.IsNested) && entry.Set is not null)
        {
            // A set is unordered, so sort it if the result is stored or returned to a script.
            (options.KeepsOrder, options.IsAlphabetic, options.By) = (false, true, 0);
        }

        var length = entry.List?.Count ?? entry.Set?.Count ?? entry.SortedSet?.Count ?? 0;
        var from = (int)Math.Min(options.Skip, length);
        var count = options.Limit < 0 ? length - from : (int)Math.Min(options.Limit, length - from);
        var elements = options.KeepsOrder
            ? Elements(entry, from, count, options.Descends)
            : Elements(entry, 0, length, reverse: false);
        if (!options.KeepsOrder && !TryOrder(context, elements, options))
        {
            context.Reply.Error("ERR One or more scores can't be converted into double"u8);
            return;
        }

        var chosen = elements.AsSpan(options.KeepsOrder ? 0 : from, count);
        if (options.Store > 0)
        {
            Store(context, options.Store, options.Gets is { } patterns ? Get(context, chosen, patterns) : chosen);
        }
        else if (options.Gets is { } patterns)
        {
            Answer(context, chosen, patterns);
        }
        else
        {
            context.Reply.Array(chosen.Length);
            foreach (var element in chosen)
            {
                context.Reply.Bulk(element.Bytes.Span);
            }
        }
    }

    /// <summary>Writes each value as it is found, because elements times patterns may be too many to hold.</summary>
    private static void Answer(CommandContext context, ReadOnlySpan<Element> elements, List<int> patterns)
    {
        var count = (long)elements.Length * patterns.Count;
        ReplyLimit.Require(context.Reply, count * "_\r\n"u8.Length);
        context.Reply.Array((int)count);
        foreach (var element in elements)
        {
            foreach (var pattern in patterns)
            {
                if (SortPattern.Look(context, context[pattern], element.Bytes.Span) is { } value)
                {
                    context.Reply.Bulk(value);
                }
                else
                {
                    context.Reply.Null();
                }
            }
        }
    }

    private static Span<Element> Get(CommandContext context, ReadOnlySpan<Element> elements, List<int> patterns)
    {
        var (found, bytes) = (new List<Element>(), 0L);
        foreach (var element in elements)
        {
            foreach (var pattern in patterns)
            {
                var value = SortPattern.Look(context, context[pattern], element.Bytes.Span);
                found.Add(new Element { Bytes = value });
                Engine.Memory.SlabHeap.RequireRoom(bytes += (CopiesOfValue * (value?.Length ?? 0L)) + BytesPerValue);
            }
        }

        return System.Runtime.InteropServices.CollectionsMarshal.AsSpan(found);
    }

    /// <summary>A range of the value's own order. A set has no reverse order.</summary>
    private static Element[] Elements(KeyEntry entry, int skip, int count, bool reverse)
    {
        if (count == 0)
        {
            return [];
        }

        var found = new ElementList(count);
        if (entry.List is { } list)
        {
            var elements = list.From(reverse ? list.Count - 1 - skip : skip, !reverse);
            while (!found.IsFull && elements.MoveNext())
            {
                found.Add(elements.Current);
            }
        }
        else if (entry.Set is { } set)
        {
            for (var members = set.GetEnumerator(); !found.IsFull && members.MoveNext();)
            {
                if (skip-- <= 0)
                {
                    found.Add(members.Current);
                }
            }
        }
        else if (entry.SortedSet is { } sorted)
        {
            var first = reverse ? sorted.Count - 1 - skip : skip;
            for (var members = sorted.Range(first, count, reverse); members.MoveNext();)
            {
                found.Add(members.Current.Member);
            }
        }

        return found.Close();
    }

    private static bool TryOrder(CommandContext context, Element[] elements, in SortOptions options)
    {
        foreach (ref var element in elements.AsSpan())
        {
            element.By = options.By > 0 ? SortPattern.Look(context, context[options.By], element.Bytes.Span) : null;
            var weight = options.By > 0 ? element.By : element.Bytes.Span;
            if (!options.IsAlphabetic && (options.By == 0 || element.By is not null)
                && !DoubleText.TryParseWeight(weight, out element.Weight))
            {
                return false;
            }

            // Missing weights come before all others.
            element.Weight = options.IsAlphabetic && element.By is not null ? 1 : element.Weight;
            element.By = options.IsAlphabetic ? element.By : null;
        }

        // Break ties by the elements' bytes, as Redis does, so the result is independent of the algorithm.
        Array.Sort(elements, static (left, right) =>
            left.Weight.CompareTo(right.Weight) is var order and not 0 ? order
            : left.By.AsSpan().SequenceCompareTo(right.By) is var text and not 0 ? text
            : left.Bytes.Span.SequenceCompareTo(right.Bytes.Span));
        if (options.Descends)
        {
            Array.Reverse(elements);
        }

        return true;
    }

    private static void Store(CommandContext context, int index, ReadOnlySpan<Element> elements)
    {
        var key = context[index];
        var table = context.Table(index);
        using var destination = context.StoreAt(index, KeyEvents.List, "sortstore"u8);
        ListValue? list = null;
        foreach (var element in elements)
        {
            list = table.Push(key, list, element.Bytes.Span, atHead: false);
        }

        context.Reply.Integer(elements.Length);
    }

    /// <summary>An element's bytes and, unless sorting by bytes, its numeric weight.</summary>
    private struct Element
    {
        public ReadOnlyMemory<byte> Bytes;
        public double Weight;
        public byte[]? By;
    }

    /// <summary>Copies of the elements, packed in one array, because the result may replace their source.</summary>
    private sealed class ElementList(int count)
    {
        private readonly (int At, int Length)[] _places = new (int, int)[count];
        private byte[] _bytes = new byte[Math.Max(256, count * 8)];
        private int _count;
        private int _end;

        public bool IsFull => _count == _places.Length;

        public void Add(ReadOnlySpan<byte> element)
        {
            if (_bytes.Length - _end < element.Length)
            {
                Array.Resize(ref _bytes, checked(Math.Max(_bytes.Length, element.Length) * 2));
            }

            element.CopyTo(_bytes.AsSpan(_end));
            _places[_count++] = (_end, element.Length);
            _end += element.Length;
        }

        public Element[] Close()
        {
            var elements = new Element[_count];
            for (var i = 0; i < _count; i++)
            {
                elements[i].Bytes = _bytes.AsMemory(_places[i].At, _places[i].Length);
            }

            return elements;
        }
    }
}
