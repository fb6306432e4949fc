using System.Collections.Frozen;
using System.Security.Cryptography;

namespace Trefoil.Security;

/// <summary>The users in force at one moment. Immutable.</summary>
internal sealed class UserTable
{
    /// <summary>The name of the credential that <c>requirepass</c> gives the default user.</summary>
    public const string RequirePassCredential = "requirepass";

    /// <summary>The credential of a login to a user that needs no password.</summary>
    public const string NoCredential = "";

    private readonly FrozenDictionary<string, User> _users;
    private readonly FrozenDictionary<string, User> _tokens;
    private readonly int _mostIterations;

    /// <param name="stored">The stored users, with or without the default one.</param>
    /// <param name="requirePass">The SHA-256 of one more password of the default user, which then needs one.</param>
    public UserTable(IReadOnlyList<User> stored, byte[]? requirePass)
    {
        (Stored, RequirePass) = (stored, requirePass);
        var users = stored.ToDictionary(user => user.Name);
        var given = users.GetValueOrDefault(User.DefaultName, User.Default);
        users[User.DefaultName] = Default = requirePass is null ? given : given with { NoPass = false };
        _users = users.ToFrozenDictionary();
        _tokens = stored.SelectMany(user => user.Tokens.Values, (user, hash) => (users[user.Name], hash))
            .DistinctBy(token => token.hash).ToFrozenDictionary(token => token.hash, token => token.Item1);
        _mostIterations = stored.SelectMany(user => user.Passwords).Select(PasswordHash.IterationsOf).Append(0).Max();
    }

    public IReadOnlyList<User> Stored { get; }

    public byte[]? RequirePass { get; }

    public User Default { get; }

    /// <summary>True if a client without credentials is the default user.</summary>
    public bool IsOpen => Default is { IsEnabled: true, NoPass: true };

    public IEnumerable<User> All => _users.Values.OrderBy(user => user.Name, StringComparer.Ordinal);

    public User? Find(string name) => _users.GetValueOrDefault(name);

    public User? OwnerOfToken(string hash) => _tokens.GetValueOrDefault(hash);

    /// <summary>The user's hashes, padded with a decoy to the cost of the slowest stored hash, so that the time of a
    /// refusal does not reveal which names exist, unless a user has several passwords.</summary>
    public IEnumerable<string> HashesToCheck(User? user)
    {
        IEnumerable<string> own = user?.Passwords ?? [];
        var missing = _mostIterations - own.Sum(hash => (long)PasswordHash.IterationsOf(hash));
        return missing > 0 ? own.Append(PasswordHash.Decoy((int)missing)) : own;
    }

    public bool IsRequirePass(ReadOnlySpan<byte> digest) =>
        RequirePass is not null && CryptographicOperations.FixedTimeEquals(RequirePass, digest);

    /// <summary>The user, if it is enabled and still has the credential that a caller logged in with.</summary>
    public User? Resolve(string name, string credential) => name == User.NodeName ? User.Node
        : Find(name) is { IsEnabled: true } user
            && (user.NoPass || user.Passwords.Contains(credential) || user.Tokens.ContainsValue(credential)
                || (credential == RequirePassCredential && RequirePass is not null))
            ? user
            : null;
}
