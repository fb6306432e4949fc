using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Session;

/// <summary>The filters of CLIENT LIST and KILL. All must match. A repeated filter replaces the earlier.</summary>
internal sealed class ClientFilter
{
    private const string SyntaxError = "ERR syntax error";
    private const string KnownFlags = "ABEIMNOPRSTUbcdeirtux";

    private readonly Dictionary<string, Func<Connection, bool>> _tests = [];
    private readonly CommandContext _context;
    private readonly UserTable _users;

    private ClientFilter(CommandContext context, UserTable users) => (_context, _users) = (context, users);

    /// <summary>The clients that the arguments select; null after an error reply.</summary>
    public static List<Connection>? Select(
        CommandContext context, ClientRegistry clients, UserTable users, bool skipsCaller)
    {
        var filter = new ClientFilter(context, users);
        filter.Keep("SKIPME", client => !skipsCaller || client != context.Client);
        if (filter.ReadAll() is { } problem)
        {
            context.Reply.Error(Encoding.Latin1.GetBytes(problem));
            return null;
        }

        return [.. clients.All.Where(client => filter._tests.Values.All(test => test(client)))];
    }

    private static string? TypeOf(string name) => name.ToUpperInvariant() switch
    {
        "NORMAL" => "normal",
        "PUBSUB" => "pubsub",
        "MASTER" or "PRIMARY" or "REPLICA" or "SLAVE" => "replication", // which uses no client connection here
        _ => null,
    };

    private string? ReadAll()
    {
        HashSet<long> ids = [], otherIds = [];
        for (var i = 2; i < _context.Count;)
        {
            var name = Encoding.Latin1.GetString(_context[i++]).ToUpperInvariant();
            if (name is "ID" or "NOT-ID")
            {
                var listed = name == "ID" ? ids : otherIds;
                for (; i < _context.Count && RespNumber.TryParse(_context[i], out var id); i++)
                {
                    if (id < 1)
                    {
                        return "ERR client-id should be greater than 0";
                    }

                    listed.Add(id);
                }

                Keep(name, client => listed.Contains(client.Id));
            }
            else if ((i == _context.Count ? SyntaxError : Read(name, _context[i++])) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    private string? Read(string name, ReadOnlySpan<byte> argument)
    {
        var value = Encoding.Latin1.GetString(argument);
        var isNegated = name.StartsWith("NOT-", StringComparison.Ordinal);
        var place = isNegated ? name : "provided";
        return (isNegated ? name[4..] : name) switch
        {
            "ADDR" => Keep(name, client => client.Address == value),
            "LADDR" => Keep(name, client => client.LocalAddress == value),
            "IP" => Keep(name, client => client.Ip?.ToString() == value),
            "NAME" => Keep(name, client => value.Length > 0 && client.Name == value),
            "LIB-NAME" => Keep(name, client => value.Length > 0 && client.LibraryName == value),
            "LIB-VER" => Keep(name, client => value.Length > 0 && client.LibraryVersion == value),
            "TYPE" => TypeOf(value) is { } type
                ? Keep(name, client => (client.IsSubscribed ? "pubsub" : "normal") == type)
                : $"ERR Unknown client type '{value}'",
            "USER" => value == User.NodeName || _users.Find(value) is not null
                ? Keep(name, client => client.UserName == value)
                : $"ERR No such user '{value}'",
            "FLAGS" => value.All(KnownFlags.Contains)
                ? Keep(name, client => value.All(ClientLine.Flags(client).Contains))
                : $"ERR Unknown flags found in the {place} filter: {value}",
            "CAPA" => value.All(letter => letter == 'r')
                ? Keep(name, client => value.Length == 0 || client.FollowsRedirects)
                : $"ERR Unknown capa found in the {place} filter: {value}",
            "DB" => !RespNumber.TryParse(argument, out var database) ? $"ERR {name} is not an integer or out of range"
                : database is < 0 or >= Tables.Databases
                    ? $"ERR {name} number should be between 0 and {Tables.Databases - 1}"
                : Keep(name, client => client.Database == database),
            "MAXAGE" when !isNegated => Since("maxage", argument, client => client.CreatedMs),
            "IDLE" when !isNegated => Since("idle", argument, client => client.LastInteractionMs),
            "SKIPME" when !isNegated && value.ToUpperInvariant() is ("YES" or "NO") and var word =>
                Keep(name, client => word == "NO" || client != _context.Client),
            _ => SyntaxError,
        };
    }

    private string? Since(string name, ReadOnlySpan<byte> argument, Func<Connection, long> momentMs) =>
        !RespNumber.TryParse(argument, out var seconds) ? $"ERR {name} is not an integer or out of range"
        : seconds <= 0 ? $"ERR {name} should be greater than 0"
        : Keep(name, client => (_context.NowMs - momentMs(client)) / 1000 >= seconds);

    /// <summary>Adds a filter, negated if its name starts with <c>NOT-</c>. Always returns null (no error).</summary>
    private string? Keep(string name, Func<Connection, bool> test)
    {
        _tests[name] = name.StartsWith("NOT-", StringComparison.Ordinal) ? client => !test(client) : test;
        return null;
    }
}
