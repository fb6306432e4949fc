using Trefoil.Security;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>CONFIG SET requirepass, which holds for every node and port and outlasts restarts, or is refused.</summary>
/// <remarks>Where it can, it changes the replicated default user. Otherwise only a lone node takes it, as its own
/// <c>requirepass</c>.</remarks>
internal static class PasswordChange
{
    public const string Name = "requirepass";

    private const string Remedy = "Give all nodes the password by requirepass or requirepass_file, and restart them";

    /// <summary>Nodes without a secret need the password in clear, and a configured one would stay valid.</summary>
    public static bool IsForAllNodes(KeyValueServer server) =>
        server.Guard.Access is { Store.IsShared: true, NodePassword: not null, Users.RequirePass: null };

    /// <summary>Why the value is refused; null if it is not.</summary>
    public static string? Problem(KeyValueServer server, string value)
    {
        var access = server.Guard.Access;
        var isLone = server.Cluster.Topology.Machines.Count <= 1 && access.Store.HasUsers;
        return isLone || IsForAllNodes(server) || value == server.Settings.Password ? null
            : !access.Store.IsShared ? $"it would change only one node of this static cluster. {Remedy}"
            : access.Users.RequirePass is not null
                ? $"the other nodes would keep the password that they were started with. {Remedy}"
            : $"nodes without a secret or certs_dir cannot share a password. {Remedy}";
    }

    /// <summary>Makes the value durable. Returns null, or why that failed.</summary>
    public static async Task<string?> StoreAsync(KeyValueServer server, string value)
    {
        if (IsForAllNodes(server))
        {
            string[] rules = value.Length == 0 ? ["nopass"] : ["resetpass", $">{value}"];
            return await server.Guard.Access.ChangeAsync(User.DefaultName, rules, server.Member.Stopping);
        }

        if (server.Rewritten is not { } file || value == server.Settings.Password)
        {
            return null;
        }

        try
        {
            await Task.Run(() =>
            {
                lock (file)
                {
                    // An empty one is not stored, so that it cannot open a node whose configuration has a password.
                    file.Keep(Name, value.Length == 0 ? null : value);
                }
            });
            return null;
        }
        catch (IOException error)
        {
            return $"it cannot be stored: {error.Message}";
        }
    }
}
