using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Security;

namespace Trefoil.Cli.Users;

/// <summary>The users of a running cluster, through its ACL commands, or those of a users file.</summary>
internal sealed class UserStore(ClusterSession session, string? file)
{
    public async Task<(IReadOnlyList<User> Users, CliFailure? Failure)> ReadAsync(CancellationToken cancellation)
    {
        string text;
        if (file is null)
        {
            var reply = await session.Calls.LookAsync(session.Seed, cancellation, "ACL", "LIST");
            if (NodeCalls.FailureOf(reply, session.Seed, "ACL", "LIST") is { } failure)
            {
                return ([], failure);
            }

            text = string.Join('\n', reply.Items!.Select(line => line.Text));
        }
        else
        {
            try
            {
                text = File.Exists(file) ? TextFile.ReadAllText(file) : "";
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                return ([], CliFailure.Failed($"{file} cannot be read: {error.Message}"));
            }
        }

        return UsersFile.Read(text, _ => null, out var problem) is { } users
            ? (new UserTable(users, null).All.ToList(), null)
            : ([], CliFailure.Failed($"{file ?? $"the users of {session.Seed}"}, {problem}"));
    }

    /// <summary>Applies ACL rules to a user, or removes the user if they are null. <paramref name="users"/> is the
    /// result of <see cref="ReadAsync"/>.</summary>
    public async Task<CliFailure?> WriteAsync(
        IReadOnlyList<User> users, string name, string[]? rules, CancellationToken cancellation)
    {
        var (user, problem) = (users.FirstOrDefault(known => known.Name == name) ?? new(name), "");
        var changed = rules is null ? null : UserRules.Apply(user, rules, out problem);
        if (problem.Length > 0 || session.DryRun)
        {
            return problem.Length > 0 ? CliFailure.Usage($"{problem}. See `trefoil user --help`.") : null;
        }

        if (file is null)
        {
            string[] command = ["ACL", rules is null ? "DELUSER" : "SETUSER", name];
            var reply = await session.Calls.ChangeAsync(session.Seed, cancellation, [.. command, .. rules ?? []]);
            return NodeCalls.FailureOf(reply, session.Seed, command);
        }

        try
        {
            var all = users.Where(known => known.Name != name).Append(changed).OfType<User>();
            PrivateFile.Write(file, UsersFile.Write(all.OrderBy(known => known.Name, StringComparer.Ordinal)));
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CliFailure.Failed($"{file} cannot be written: {error.Message}");
        }
    }
}
