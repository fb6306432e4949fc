using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Intersection, union and difference of sets: returned, counted or stored.</summary>
internal static class SetAlgebra
{
    private delegate SetValue Operation(SetValue?[] sets);

    public static void SInter(CommandContext context) => Answer(context, Intersection);

    public static void SUnion(CommandContext context) => Answer(context, Union);

    public static void SDiff(CommandContext context) => Answer(context, Difference);

    public static void SInterStore(CommandContext context) => Store(context, Intersection, "sinterstore"u8);

    public static void SUnionStore(CommandContext context) => Store(context, Union, "sunionstore"u8);

    public static void SDiffStore(CommandContext context) => Store(context, Difference, "sdiffstore"u8);

    public static void SInterCard(CommandContext context)
    {
        if (!context.TryInteger(1, 1, out var keys, DataErrors.KeyNumber))
        {
            return;
        }

        if (keys > context.Count - 2)
        {
            context.Reply.Error(DataErrors.KeysBeyondArguments);
            return;
        }

        long limit = 0;
        for (var i = 2 + (int)keys; i < context.Count; i += 2)
        {
            if (!context.Is(i, "LIMIT"u8) || i + 1 == context.Count)
            {
                context.SyntaxError();
                return;
            }

            if (!context.TryInteger(i + 1, 0, out limit, DataErrors.NegativeLimit))
            {
                return;
            }
        }

        if (TryRead(context, 2, (int)keys, out var sets))
        {
            context.Reply.Integer(Common(sets, limit == 0 ? long.MaxValue : limit, _ => { }));
        }
    }

    private static void Answer(CommandContext context, Operation operation)
    {
        if (TryRead(context, 1, context.Count - 1, out var sets))
        {
            SetReads.Members(context, operation(sets));
        }
    }

    private static void Store(CommandContext context, Operation operation, ReadOnlySpan<byte> name)
    {
        if (!TryRead(context, 2, context.Count - 2, out var sets))
        {
            return;
        }

        var result = operation(sets);
        SlabHeap.RequireRoom(result.Bytes);
        using var destination = context.StoreAt(1, KeyEvents.Set, name);
        SetValue? stored = null;
        foreach (var member in result)
        {
            context.Table().AddMember(context[1], ref stored, member);
        }

        context.Reply.Integer(result.Count);
    }

    private static bool TryRead(CommandContext context, int first, int count, out SetValue?[] sets)
    {
        sets = new SetValue?[count];
        for (var i = 0; i < count; i++)
        {
            if (!context.TryRead(first + i, out sets[i]))
            {
                return false;
            }
        }

        return true;
    }

    private static SetValue Intersection(SetValue?[] sets)
    {
        var result = Garbage.Temporary(SetValue.Create([]));
        Common(sets, long.MaxValue, member =>
        {
            SlabHeap.RequireRoom();
            result.Add(member);
        });
        return result;
    }

    private static SetValue Union(SetValue?[] sets)
    {
        var result = Garbage.Temporary(SetValue.Create([]));
        foreach (var set in Once(sets).OfType<SetValue>())
        {
            foreach (var member in set)
            {
                SlabHeap.RequireRoom();
                result.Add(member);
            }
        }

        return result;
    }

    private static SetValue Difference(SetValue?[] sets)
    {
        var result = Garbage.Temporary(SetValue.Create([]));
        var sources = Array.ConvertAll(sets, set => new ScoreSource(sorted: null, set));
        var others = new Subtrahends(sources[0], sources[1..]);
        foreach (var member in sets[0] ?? result)
        {
            if (!others.Contain(member))
            {
                SlabHeap.RequireRoom();
                result.Add(member);
            }
        }

        return result;
    }

    /// <summary>Counts common members up to <c>limit</c> by scanning the smallest set and probing the rest.</summary>
    private static int Common(SetValue?[] sets, long limit, Action<ReadOnlySpan<byte>> found)
    {
        if (Array.Exists(sets, set => set is null))
        {
            return 0;
        }

        sets = Once(sets);
        Array.Sort(sets, (left, right) => left!.Value.Count.CompareTo(right!.Value.Count));
        var count = 0;
        foreach (var member in sets[0]!.Value)
        {
            if (IsInAll(sets.AsSpan(1), member))
            {
                found(member);
                if (++count == limit)
                {
                    break;
                }
            }
        }

        return count;
    }

    private static SetValue?[] Once(SetValue?[] sets) => RepeatedKeys.Once(sets, set => set?.Entry ?? default);

    private static bool IsInAll(ReadOnlySpan<SetValue?> sets, ReadOnlySpan<byte> member)
    {
        foreach (var set in sets)
        {
            if (!set!.Value.Contains(member))
            {
                return false;
            }
        }

        return true;
    }
}
