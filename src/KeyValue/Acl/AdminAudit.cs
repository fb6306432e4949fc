using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Security;

namespace Trefoil.KeyValue.Acl;

/// <summary>Audits admin commands. Logs the names of commands, users and parameters, but never values.</summary>
internal sealed class AdminAudit(AuditLog audit, Func<string, bool> isParameter)
{
    public void Record(CommandContext context, CommandSpec spec)
    {
        var client = context.Client;
        var rest = Enumerable.Range(2, Math.Clamp(context.Count - 2, 0, 32))
            .Select(i => Encoding.Latin1.GetString(context[i][..Math.Min(context[i].Length, 128)]));
        var names = spec.Name switch
        {
            "acl|setuser" => rest.Take(1).Where(name => name is not ['>' or '<' or '#' or '!', ..]),
            "acl|deluser" => rest,
            "flushdb" => [$"{client.Database}"],
            "acl|log" => context.Count == 3 && context.Is(2, "RESET"u8) ? ["reset"] : null,
            "config|set" => rest.Where((name, i) => i % 2 == 0 && isParameter(name)),
            _ => [],
        };
        if (names is not null && client.UserName != User.NodeName)
        {
            audit.Admin(client.UserName, client.Ip, string.Join(' ', names.Prepend(spec.Name)));
        }
    }
}
