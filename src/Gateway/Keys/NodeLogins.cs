using System.Net;
using System.Security.Cryptography;
using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.Acl;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>A gateway's connections to the nodes: its own, and one set for each credential of its clients. Thread-safe.</summary>
internal sealed class NodeLogins : IAsyncDisposable
{
    /// <summary>Credentials at once. Each takes one or two connections to every primary.</summary>
    public const int MaxLogins = 256;

    /// <summary>Calls of <see cref="Tend"/> for which an unused login is kept.</summary>
    private const int MaxIdleRounds = 30;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Name, string Digest), Entry> _entries = []; // under _lock
    private readonly GatewayConfig _config;
    private readonly ClusterClientOptions _options;
    private readonly TimeProvider _time;
    private readonly LoginThrottle _throttle;

    /// <param name="config">The gateway's settings.</param>
    /// <param name="options">For connections to nodes, without credentials.</param>
    /// <param name="time">For timeouts.</param>
    public NodeLogins(GatewayConfig config, ClusterClientOptions options, TimeProvider time)
    {
        // A third of the rate that nodes allow, so that one client cannot get the gateway's address throttled there.
        (_config, _options, _time, _throttle) = (config, options, time, new(burst: 10, TimeSpan.FromSeconds(3), time));
        var nodePassword = config.Access.NodePassword;
        Own = new(config.Seeds, options with { Password = config.Password, NodePassword = nodePassword }, time);
        Anonymous = new(Own, config.Seeds, options, sharesGuide: nodePassword is null && !HasPassword, time);
        FirstCheck = HasPassword ? Task.CompletedTask : Anonymous.CheckAsync();
    }

    /// <summary>Logged in as the gateway. Only for the slot map, unless it has no credential.</summary>
    public ClusterClient Own { get; }

    public NodeLogin Anonymous { get; }

    /// <summary>Ends once a node has said whether clients need credentials, or none could be asked.</summary>
    public Task FirstCheck { get; }

    /// <summary>With its own password, the gateway serves no client without credentials.</summary>
    public bool HasPassword => _config.Password().Length > 0;

    /// <summary>Whether the nodes serve clients without credentials. Until one has said, the settings tell.</summary>
    public bool AreNodesOpen => Anonymous.Rights is not null
        && (Anonymous.WasAccepted || (!HasPassword && _config.Access.NodePassword is null));

    public AuditLog Audit => _config.Access.Audit;

    /// <summary>Told about a login that the nodes no longer accept.</summary>
    public Action<NodeLogin> Revoked { get; init; } = _ => { };

    /// <summary>Has a node check a credential. The caller must <see cref="Release"/> the login that it gets.</summary>
    public async Task<(NodeLogin? Login, string Error)> LogInAsync(string name, string password, IPAddress? from)
    {
        if (_throttle.IsThrottled(from, name))
        {
            return Refuse(Guard.Throttled, "too many failed logins");
        }

        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(password));
        var login = name.Length == 0 ? null : Acquire(name, password, Convert.ToHexString(digest));
        if (login is null && name.Length > 0)
        {
            return Refuse($"ERR the gateway already serves {MaxLogins} different credentials", "too many credentials");
        }

        var verdict = login is null ? Verdict.Refused : await login.CheckAsync();
        var isOwn = name == User.DefaultName && HasPassword
            && CryptographicOperations.FixedTimeEquals(digest, SHA256.HashData(Encoding.UTF8.GetBytes(_config.Password())));
        if (isOwn ? verdict != Verdict.Refused : verdict == Verdict.Accepted && (login!.IsProven || name != User.DefaultName))
        {
            return (login, "");
        }

        Release(login, keeps: false);
        switch (verdict)
        {
            case Verdict.Accepted when !HasPassword:
                await Anonymous.CheckAsync();
                return (Anonymous, ""); // The default user takes any password.
            case Verdict.Unreachable:
                return (null, "TRYAGAIN the gateway cannot reach a node to check the credentials");
            case Verdict.Throttled:
                return Refuse(Guard.Throttled, "too many failed logins");
            default:
                _throttle.Failed(from, name);
                return Refuse(Guard.WrongPassword, "wrong credentials");
        }

        (NodeLogin?, string) Refuse(string error, string reason)
        {
            // The name is left out, since it may be a password in the wrong field.
            Audit.Refused(null, from, "login", reason);
            return (null, error);
        }
    }

    /// <summary>A session no longer uses this login. If nobody does, it may be kept for the next one.</summary>
    public void Release(NodeLogin? login, bool keeps = true)
    {
        if (login != Anonymous)
        {
            Remove(entry => entry.Login == login && --entry.Sessions == 0 && !keeps);
        }
    }

    /// <summary>Once a second: checks the credentials in use, and closes what is silent or unused.</summary>
    public void Tend()
    {
        Remove(entry => (entry.IdleRounds = entry.Sessions > 0 ? 0 : entry.IdleRounds + 1) > MaxIdleRounds);
        List<NodeLogin> all, used;
        lock (_lock)
        {
            all = [Anonymous, .. _entries.Values.Select(entry => entry.Login)];
            used = [.. _entries.Values.Where(entry => entry.Sessions > 0).Select(entry => entry.Login)];
        }

        foreach (var cluster in all.SelectMany(login => login.Clusters).Append(Own))
        {
            cluster.EndSilent(KeyProxy.MostSilence);
            cluster.CloseOthers([.. cluster.Map.Nodes, .. Own.Map.Nodes, .. _config.Seeds]);
        }

        foreach (var login in HasPassword && Anonymous.Rights is null ? used : used.Append(Anonymous))
        {
            _ = RenewAsync(login);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Remove(_ => true);
        await Anonymous.DisposeAsync();
        await Own.DisposeAsync();
    }

    private static async Task RenewAsync(NodeLogin login)
    {
        if (await login.CheckAsync() == Verdict.Accepted)
        {
            await login.Cluster(2).ConnectAsync();
        }
    }

    /// <summary>Null if there are too many.</summary>
    private NodeLogin? Acquire(string name, string password, string digest)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue((name, digest), out var entry))
            {
                Remove(idle => _entries.Count >= MaxLogins && idle.Sessions == 0);
                if (_entries.Count >= MaxLogins)
                {
                    return null;
                }

                var options = _options with { User = name, Password = () => password };
                _entries[(name, digest)] = entry = new(new(Own, _config.Seeds, options, false, _time) { Revoked = Revoke });
            }

            entry.Sessions++;
            return entry.Login;
        }
    }

    private void Revoke(NodeLogin login)
    {
        Revoked(login);
        Remove(entry => entry.Login == login);
    }

    private void Remove(Func<Entry, bool> isGone)
    {
        lock (_lock)
        {
            foreach (var (key, entry) in _entries)
            {
                if (isGone(entry) && _entries.Remove(key))
                {
                    _ = Task.Run(() => entry.Login.DisposeAsync().AsTask());
                }
            }
        }
    }

    private sealed record Entry(NodeLogin Login)
    {
        public int Sessions { get; set; }

        public int IdleRounds { get; set; }
    }
}
