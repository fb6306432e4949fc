using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.PubSub;

/// <summary>The text of <c>notify-keyspace-events</c>: a letter for each class and kind of channel.</summary>
internal static class KeyEventText
{
    public const string Letters = "Ag$lshzxeKEtmdn";

    /// <summary>In the order in which Valkey prints them.</summary>
    private static readonly (char Letter, KeyEvents Events)[] Classes =
    [
        ('A', KeyEvents.All), ('g', KeyEvents.Generic), ('$', KeyEvents.String), ('l', KeyEvents.List),
        ('s', KeyEvents.Set), ('h', KeyEvents.Hash), ('z', KeyEvents.SortedSet), ('x', KeyEvents.Expired),
        ('e', KeyEvents.Evicted), ('t', KeyEvents.Stream), ('d', KeyEvents.Module), ('n', KeyEvents.New),
        ('K', KeyEvents.KeyspaceChannel), ('E', KeyEvents.KeyeventChannel), ('m', KeyEvents.Miss),
    ];

    /// <summary>Ignores characters other than <see cref="Letters"/>.</summary>
    public static KeyEvents Parse(string text) =>
        Classes.Where(each => text.Contains(each.Letter, StringComparison.Ordinal))
        .Aggregate(KeyEvents.None, (all, each) => all | each.Events);

    /// <summary>As Valkey shows it, which leaves out <c>n</c> after <c>A</c> although it is in effect.</summary>
    public static string Show(KeyEvents events)
    {
        var (text, left) = ("", events.HasFlag(KeyEvents.All) ? events & ~KeyEvents.New : events);
        foreach (var (letter, named) in Classes)
        {
            if (left.HasFlag(named))
            {
                (text, left) = (text + letter, left & ~named);
            }
        }

        return text;
    }
}
