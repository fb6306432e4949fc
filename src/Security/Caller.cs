namespace Trefoil.Security;

/// <summary>A successful login. Keep it for the connection, and read <see cref="User"/> for each request.</summary>
internal sealed class Caller(AccessControl access, string name, string credential)
{
    private Resolved? _resolved;

    public string Name => name;

    /// <summary>The stored hash of the password or token, or the name of another credential.</summary>
    public string Credential => credential;

    /// <summary>False for a client that gave no credentials, or needed none.</summary>
    public bool IsProven => credential != UserTable.NoCredential;

    /// <summary>The user as it is now; null if it was removed or disabled, or lost the credential. Any thread.</summary>
    public User? User
    {
        get
        {
            var (table, resolved) = (access.Users, _resolved);
            if (resolved?.Table != table)
            {
                _resolved = resolved = new(table, table.Resolve(name, credential));
            }

            return resolved.User;
        }
    }

    private sealed record Resolved(UserTable Table, User? User);
}

/// <summary>The result of a login: a caller, or neither if the credentials are wrong.</summary>
/// <param name="Caller">Null if the login failed.</param>
/// <param name="IsThrottled">The credentials were not checked, because of too many failures.</param>
internal readonly record struct Login(Caller? Caller, bool IsThrottled = false)
{
    public const string Early = "this node has not joined its cluster, and does not know the users yet: try again";

    /// <summary>The credentials were not checked, because this node does not have its cluster's users yet.</summary>
    public bool IsEarly { get; init; }
}
