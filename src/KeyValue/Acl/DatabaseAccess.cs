using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Acl;

/// <summary>Which numbered databases a command uses, for users that may use only some.</summary>
internal static class DatabaseAccess
{
    /// <summary>Null if the rules allow every database used. The command itself rejects invalid numbers.</summary>
    public static Denial? Check(Permissions rules, CommandSpec spec, CommandArguments words, int selected, int offset)
    {
        var (first, last) = spec.Name switch
        {
            "select" => (1, 1),
            "swapdb" => (1, 2),
            "move" => (2, 2),
            "copy" => (4, words.Count),
            _ => (1, 0),
        };
        for (var at = offset + first; at <= offset + last && at < words.Count; at++)
        {
            if (RespNumber.TryParse(words[at], out var number) && number is >= 0 and < Tables.Databases
                && !rules.MayUseDatabase(number))
            {
                return new("database", Encoding.Latin1.GetString(words[spec.Name == "copy" ? offset : at]));
            }
        }

        var isAllowed = spec.Name is "flushall" or "sync"
            ? Enumerable.Range(0, Tables.Databases).All(database => rules.MayUseDatabase(database))
            : rules.MayUseDatabase(selected) || !UsesSelected(spec);
        return isAllowed ? null : new("database", Encoding.Latin1.GetString(words[offset]));
    }

    /// <summary>The database to check. Hash slot commands ignore SELECT and use the one stored by slot.</summary>
    public static int Of(CommandSpec spec, int selected, Keyspace keys) =>
        IsOnSlots(spec) ? keys.Layout.Logical(0) : selected;

    private static bool IsOnSlots(CommandSpec spec) => spec.Name
        is "clusterscan" or "cluster|getkeysinslot" or "cluster|countkeysinslot" or "cluster|slot-stats"
        or "cluster|flushslot";

    private static bool UsesSelected(CommandSpec spec) => spec.Name != "swapdb" && !spec.Has(CommandFlags.PubSub)
        && (spec.KeySpecs.Count > 0 || spec.Has(CommandFlags.Write | CommandFlags.ReadOnly)
            || spec.AclCategories.Contains("keyspace") || IsOnSlots(spec));
}
