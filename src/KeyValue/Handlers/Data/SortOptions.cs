using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The options of SORT.</summary>
internal struct SortOptions
{
    private const int First = 2;

    public long Skip { get; private set; }

    /// <summary>The maximum number of elements to return; negative for all.</summary>
    public long Limit { get; private set; }

    public bool Descends { get; private set; }

    /// <summary>Sort by bytes instead of numerically.</summary>
    public bool IsAlphabetic { get; set; }

    /// <summary>Keep the value's own order instead of sorting.</summary>
    public bool KeepsOrder { get; set; }

    /// <summary>Position of the BY pattern; 0 if the elements are their own weights.</summary>
    public int By { get; set; }

    /// <summary>Positions of the GET patterns; null to return the elements themselves.</summary>
    public List<int>? Gets { get; private set; }

    /// <summary>Position of the destination key; 0 to reply with the result.</summary>
    public int Store { get; private set; }

    /// <summary>Parses the options, or replies with an error.</summary>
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
