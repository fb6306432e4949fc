using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The options of SORT.</summary>
internal struct SortOptions
{
    private const int First = 2;

    /// <summary>Elements to leave out at the beginning.</summary>
    public long Skip { get; private set; }

    /// <summary>Elements to answer at most; negative for all.</summary>
    public long Limit { get; private set; }

    public bool Descends { get; private set; }

    /// <summary>By bytes, not by numbers.</summary>
    public bool IsAlphabetic { get; set; }

    /// <summary>In the order in which the value has them.</summary>
    public bool KeepsOrder { get; set; }

    /// <summary>Position of the pattern that names the weights; 0 if the elements are their own.</summary>
    public int By { get; set; }

    /// <summary>Positions of the patterns that name what is answered; null for the elements.</summary>
    public List<int>? Gets { get; private set; }

    /// <summary>Position of the key for the result, 0 to answer it.</summary>
    public int Store { get; private set; }

    /// <summary>Reads the options, or replies what is wrong with them.</summary>
    public static bool TryParse(CommandContext context, Guard guard, bool mayStore, out SortOptions options)
    {
        options = new SortOptions { Limit = -1 };
        for (var i = First; i < context.Count; i++)
        {
            if (!options.TryOption(context, guard, ref i, context.Count - i - 1, mayStore))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryOption(CommandContext context, Guard guard, ref int i, int left, bool mayStore)
    {
        if (context.Is(i, "ASC"u8) || context.Is(i, "DESC"u8))
        {
            Descends = context.Is(i, "DESC"u8);
        }
        else if (context.Is(i, "ALPHA"u8))
        {
            IsAlphabetic = true;
        }
        else if (context.Is(i, "LIMIT"u8) && left >= 2)
        {
            if (!context.TryInteger(++i, out var skip) || !context.TryInteger(++i, out var limit))
            {
                return false;
            }

            (Skip, Limit) = (Math.Max(skip, 0), limit);
        }
        else if (context.Is(i, "STORE"u8) && left >= 1 && mayStore)
        {
            Store = ++i;
        }
        else if (context.Is(i, "BY"u8) && left >= 1)
        {
            By = context[++i].Contains((byte)'*') ? i : 0;
            KeepsOrder |= By == 0;
            return By == 0 || SortPattern.IsAllowed(context, guard, "BY", context[i]);
        }
        else if (context.Is(i, "GET"u8) && left >= 1)
        {
            (Gets ??= []).Add(++i);
            return SortPattern.IsAllowed(context, guard, "GET", context[i]);
        }
        else
        {
            context.SyntaxError();
            return false;
        }

        return true;
    }
}
