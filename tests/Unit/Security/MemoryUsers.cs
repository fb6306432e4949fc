using Trefoil.KeyValue.Acl;
using Trefoil.Security;

namespace Trefoil.Unit.Security;

/// <summary>Applies each change of a user at once, to its own <see cref="Access"/>.</summary>
internal sealed class MemoryUsers : IUserStore
{
    public MemoryUsers(IReadOnlyList<string> secrets, Action<AuditEvent> audit, TimeProvider time) =>
        Access = new(secrets, this, Permissions.Problem, audit, time);

    public AccessControl Access { get; }

    public bool IsShared { get; set; }

    public bool HasUsers => true;

    public Task<string?> WriteAsync(string name, UserEdit edit, CancellationToken cancellation)
    {
        var stored = Access.Users.Stored;
        var (user, problem) = edit(stored.FirstOrDefault(each => each.Name == name));
        if (problem is null)
        {
            Access.SetStored([.. stored.Where(each => each.Name != name).Append(user).OfType<User>()]);
        }

        return Task.FromResult(problem);
    }
}
