using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Unit.KeyValue.Replication;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>Function libraries as the store has them. A backup does not look into their code.</summary>
internal static class CatalogEntries
{
    public static void SetLibrary(this Copy node, string name, string code)
    {
        using (node.Keys.Locks.Enter())
        {
            node.Keys.Locks.Join(Tables.Catalog).SetString(
                [.. Tables.FunctionPrefix, .. Encoding.UTF8.GetBytes(name)], Encoding.UTF8.GetBytes(code),
                Entry.NoExpiry);
        }

        node.Server.Member.CommitLog();
    }

    public static List<string> Libraries(this Copy node) =>
    [
        .. node.Keys.Table(Tables.Catalog).Entries().Where(entry => entry.Key.StartsWith(Tables.FunctionPrefix))
            .Select(entry => $"{Encoding.UTF8.GetString(entry.Key)} {Encoding.UTF8.GetString(entry.Text(default))}")
            .Order(StringComparer.Ordinal),
    ];
}
