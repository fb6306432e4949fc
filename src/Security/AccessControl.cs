using System.Collections.Concurrent;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Trefoil.Security;

/// <summary>A node's users, logins and audit log, for all its ports. Any thread.</summary>
internal sealed class AccessControl
{
    /// <summary>The problem of a change on a node that cannot tell whether its users are current.</summary>
    internal const string NoMajority = "A majority of the voters cannot be reached, so nothing was changed. Try again";

    /// <summary>Password checks that may wait. They run one at a time, so a flood of logins takes one core.</summary>
    private const int MaxWaitingChecks = 256;

    private const int MaxRemembered = 1024;

    private const string NoStore = "This server cannot store users";

    private readonly Lock _gate = new();
    private readonly byte[][] _nodeDigests;
    private readonly string[] _forwardProofs;
    private readonly byte[][] _voucherKeys;
    private readonly LoginThrottle _throttle;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<string, byte[]> _verified = []; // a password's digest, by its stored hash
    private readonly HashSet<(string Hash, string Attempt)> _wrong = []; // for the one check that runs
    private readonly ConcurrentExclusiveSchedulerPair _checks = new();
    private volatile UserTable _users = new([], null);
    private int _waitingChecks;

    /// <param name="secrets">The cluster's secret, then others that are accepted; none if it has no secret.</param>
    /// <param name="store">Takes the changes of users.</param>
    /// <param name="commandProblem">See <see cref="CommandProblem"/>.</param>
    /// <param name="audit">Writes the audit log.</param>
    /// <param name="time">The clock.</param>
    public AccessControl(
        IReadOnlyList<string> secrets, IUserStore store, Func<User, string?> commandProblem, Action<AuditEvent> audit,
        TimeProvider time)
    {
        (Store, CommandProblem) = (store, commandProblem);
        string[] passwords = [.. secrets.Where(secret => secret.Length > 0).Select(NodePasswordOf)];
        NodePassword = secrets is [{ Length: > 0 }, ..] ? passwords[0] : null;
        _nodeDigests = [.. passwords.Select(password => SHA256.HashData(Encoding.UTF8.GetBytes(password)))];
        _forwardProofs = [.. passwords.Select(password => NodePasswordOf($"forwarded {password}")[..32])
            .DefaultIfEmpty(RandomNumberGenerator.GetHexString(32))];
        _voucherKeys = [.. passwords.Select(password => Encoding.UTF8.GetBytes(NodePasswordOf($"voucher {password}")))];
        (Audit, _throttle, _time) = (new(audit, time), new(burst: 20, TimeSpan.FromSeconds(1), time), time);
        Anonymous = new(this, User.DefaultName, UserTable.NoCredential);
    }

    /// <summary>Raised after <see cref="Users"/> changed, so that open connections can be checked. Must not block.</summary>
    public event Action? Changed;

    public UserTable Users => _users;

    public AuditLog Audit { get; }

    /// <summary>A client without credentials. Its user is null unless the default user needs no password.</summary>
    public Caller Anonymous { get; }

    /// <summary>The password of <see cref="User.NodeName"/>; null if the cluster has no secret.</summary>
    public string? NodePassword { get; }

    /// <summary>Marks an HTTP request as forwarded by a node or gateway of the cluster. It gives no rights.</summary>
    public string ForwardProof => _forwardProofs[0];

    public IUserStore Store { get; }

    /// <summary>Why a user's rules for Redis commands are wrong; null if they are right.</summary>
    public Func<User, string?> CommandProblem { get; }

    /// <summary>For an engine that runs outside a node: only the default user, without a password.</summary>
    public static AccessControl Open(TimeProvider time) =>
        new([], new FixedUsers(NoStore), static _ => NoStore, static _ => { }, time);

    public static string NodePasswordOf(string secret) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "trefoil node user"u8));

    public bool IsForwardProof(string proof) => _forwardProofs.Any(known => AreEqual(known, proof));

    /// <summary>
    /// Shows another node that this one has checked the caller's password, so that it need not hash it within the
    /// timeout of a forwarded request. Null if no hash was checked, or the cluster has no secret.
    /// </summary>
    public string? VoucherFor(Caller caller) =>
        NodePassword is not null && _verified.TryGetValue(caller.Credential, out var digest)
            ? Voucher(_voucherKeys[0], caller.Credential, digest)
            : null;

    public void SetStored(IReadOnlyList<User> stored) => Replace(table => new(stored, table.RequirePass));

    /// <summary>Gives the default user this password too, and makes it need one. Empty undoes that.</summary>
    public void SetRequirePass(string password) => Replace(table =>
        new(table.Stored, password.Length == 0 ? null : SHA256.HashData(Encoding.UTF8.GetBytes(password))));

    /// <summary>Checks a password or token. Completes at once unless a password must be hashed.</summary>
    /// <param name="name">The user; null for a bearer credential, which is a token or the default user's password.</param>
    /// <param name="secret">The password or token.</param>
    /// <param name="from">The client's address.</param>
    /// <param name="voucher">From another node's <see cref="VoucherFor"/>. One that does not fit is ignored.</param>
    public ValueTask<Login> LoginAsync(string? name, ReadOnlySpan<byte> secret, IPAddress? from, string? voucher = null)
    {
        var (table, digest) = (_users, SHA256.HashData(secret));

        // Node passwords and tokens cannot be guessed, so others' failures do not hold them up.
        var token = Convert.ToHexStringLower(digest);
        if (name == User.NodeName && _nodeDigests.Any(known => CryptographicOperations.FixedTimeEquals(known, digest)))
        {
            return new(new Login(new(this, name, "secret")));
        }

        if (table.OwnerOfToken(token) is { IsEnabled: true } owner && (name ?? owner.Name) == owner.Name)
        {
            return new(new Login(new(this, owner.Name, token)));
        }

        var needsUsers = name is null ? secret.StartsWith("tfl_"u8) : name is not (User.DefaultName or User.NodeName);
        if (needsUsers && table.Stored.Count == 0 && !Store.HasUsers)
        {
            return new(new Login(null) { IsEarly = true });
        }

        name ??= User.DefaultName;
        var user = table.Find(name) is { IsEnabled: true } found ? found : null;
        if (user is { NoPass: true })
        {
            return new(new Login(new(this, name, UserTable.NoCredential)));
        }

        if (_throttle.IsThrottled(from, name))
        {
            return new(Throttled(name, from));
        }

        var credential = user == table.Default && table.IsRequirePass(digest) ? UserTable.RequirePassCredential
            : user?.Passwords.FirstOrDefault(stored => IsVerified(stored, digest) || Fits(voucher, stored, digest));
        return credential is not null || table.Stored.Count == 0 ? new(Conclude(name, credential, from))
            : new(CheckAsync(name, table.HashesToCheck(user), digest, from));
    }

    /// <summary>Creates or changes a user on every node. Returns the problem, if any.</summary>
    public Task<string?> ChangeAsync(string name, IReadOnlyList<string> rules, CancellationToken cancellation) =>
        EditAsync(name, stored => stored is null && name == User.DefaultName ? User.Default : stored ?? new(name), rules, cancellation);

    /// <summary>As <see cref="ChangeAsync"/>; <paramref name="start"/> picks the user to change, or null to refuse.</summary>
    public Task<string?> EditAsync(
        string name, Func<User?, User?> start, IReadOnlyList<string> rules, CancellationToken cancellation) =>
        EditProblem(name) is { } problem
            ? Task.FromResult<string?>(problem)
            : Task.Run(() => Store.WriteAsync(name, stored =>
                start(stored) is not { } user ? (null, stored is null ? "user not found" : "user already exists")
                : UserRules.Apply(user, rules, out var wrong) is not { } next ? (null, wrong)
                : (next, CommandProblem(next)), cancellation), cancellation);

    /// <summary>Why no user of this name can be stored; null if one can.</summary>
    public string? EditProblem(string name) =>
        UserRules.NameProblem(name) ?? (name == User.DefaultName && NodePassword is null
            ? "Nodes log in to each other as the default user. Give the cluster a secret or certs_dir before you change it"
            : null);

    /// <summary>Whether a caller's password or token would still be an administrator's if its user were replaced or,
    /// for null, removed. It may have to hash the password.</summary>
    public bool StaysAdmin(Caller caller, User? replacement)
    {
        var table = new UserTable(replacement is null ? [] : [replacement], _users.RequirePass);
        var credential = _verified.TryGetValue(caller.Credential, out var digest)
            ? replacement?.Passwords.FirstOrDefault(hash => hash == caller.Credential || PasswordHash.Matches(hash, digest))
            : null;
        return table.Resolve(caller.Name, credential ?? caller.Credential) is { IsAdmin: true };
    }

    /// <summary>Removes a user from every node. Returns the problem, if any.</summary>
    public Task<string?> DeleteAsync(string name, CancellationToken cancellation) => name == User.DefaultName
        ? Task.FromResult<string?>("The 'default' user cannot be removed")
        : Store.WriteAsync(name, stored => (null, stored is null ? "user not found" : null), cancellation);

    private static bool AreEqual(string known, string given) => CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(known.AsSpan()), MemoryMarshal.AsBytes(given.AsSpan()));

    private static string Voucher(byte[] key, string stored, byte[] digest) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(key, (byte[])[.. digest, .. Encoding.UTF8.GetBytes(stored)]));

    private bool Fits(string? voucher, string stored, byte[] digest) =>
        voucher is not null && _voucherKeys.Any(key => AreEqual(Voucher(key, stored, digest), voucher));

    private bool IsVerified(string stored, byte[] digest) =>
        _verified.TryGetValue(stored, out var known) && CryptographicOperations.FixedTimeEquals(known, digest);

    private async Task<Login> CheckAsync(string name, IEnumerable<string> hashes, byte[] digest, IPAddress? from)
    {
        try
        {
            return Interlocked.Increment(ref _waitingChecks) > MaxWaitingChecks ? Throttled(name, from)
                : await Task.Factory.StartNew(
                    Check, CancellationToken.None, TaskCreationOptions.RunContinuationsAsynchronously,
                    _checks.ExclusiveScheduler);
        }
        finally
        {
            Interlocked.Decrement(ref _waitingChecks);
        }

        Login Check()
        {
            if (_throttle.IsThrottled(from, name))
            {
                return Throttled(name, from);
            }

            var began = _time.GetTimestamp();
            var match = hashes.FirstOrDefault(stored => IsVerified(stored, digest))
                ?? hashes.FirstOrDefault(stored => Matches(stored, name, digest));
            if (match is not null)
            {
                _verified[match] = digest;
            }

            return Conclude(name, match, from, _time.GetElapsedTime(began));
        }
    }

    /// <summary>
    /// A client that repeats one wrong password, as an agent does after a rotation, is hashed only once.
    /// </summary>
    private bool Matches(string stored, string name, byte[] digest)
    {
        var attempt = (stored, Convert.ToHexString(HMACSHA256.HashData(digest, Encoding.UTF8.GetBytes(name))));
        if (!_wrong.Contains(attempt) && PasswordHash.Matches(stored, digest))
        {
            return true;
        }

        if (_wrong.Count == MaxRemembered)
        {
            _wrong.Clear();
        }

        _wrong.Add(attempt);
        return false;
    }

    private Login Conclude(string name, string? credential, IPAddress? from, TimeSpan took = default)
    {
        if (credential is not null)
        {
            return new(new(this, name, credential));
        }

        _throttle.Failed(from, name, took);
        Audit.Refused(KnownName(name), from, "login", "wrong credentials");
        return default;
    }

    private Login Throttled(string name, IPAddress? from)
    {
        Audit.Refused(KnownName(name), from, "login", "too many failed logins");
        return new(null, IsThrottled: true);
    }

    /// <summary>An unknown name is not logged: it may be a password in the wrong field.</summary>
    private string? KnownName(string name) => name == User.NodeName ? name : _users.Find(name)?.Name;

    private void Replace(Func<UserTable, UserTable> change)
    {
        lock (_gate)
        {
            _users = change(_users);
            foreach (var stale in _verified.Keys.Except(_users.Stored.SelectMany(user => user.Passwords)))
            {
                _verified.TryRemove(stale, out _);
            }
        }

        Changed?.Invoke();
    }
}
