using System.Security.Cryptography.X509Certificates;
using Trefoil.Security;

namespace Trefoil.Client;

/// <summary>How patient a <see cref="ClusterClient"/> is. Immutable.</summary>
public sealed record ClusterClientOptions
{
    /// <summary>How long a command is tried again while nobody serves its slot. Longer rides out an election, shorter says sooner what is wrong.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a connection may take to open. A node that answers gets 15 s or more for a login.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Pause before the second try; it doubles up to <see cref="LongestPause"/>.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest pause between two tries.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Redirects one try follows; go-redis gives up after 3, ioredis after 16.</summary>
    public int MostRedirects { get; init; } = 8;

    /// <summary>2 or 3: the form of RESP in which nodes reply.</summary>
    public int Protocol { get; init; } = 2;

    /// <summary>The database that each connection selects. Only a standalone cluster has more than database 0.</summary>
    public int Database { get; init; }

    /// <summary>The user to log in as; empty: the default user, or the owner of a token.</summary>
    public string User { get; init; } = "";

    /// <summary>The user's password or token, read for each connection; empty: nothing.</summary>
    public Func<string> Password { get; init; } = () => "";

    /// <summary>Connect with TLS. A node's certificate must be valid for the host that is dialed.</summary>
    public bool UseTls { get; init; }

    /// <summary>The CAs to trust in place of the system's, such as a cluster's <c>ca.crt</c>. Implies <see cref="UseTls"/>.</summary>
    public X509Certificate2Collection? TlsAuthorities { get; init; }

    /// <summary>Null for plaintext. Servers set it, because they reload their CAs and log failures.</summary>
    internal TlsDialer? Dialer
    {
        get => field ?? (UseTls || TlsAuthorities is not null ? new(() => TlsAuthorities) : null);
        init;
    }

    /// <summary>See <see cref="RespSocket.NodePassword"/>.</summary>
    internal string? NodePassword { get; init; }

    /// <summary>See <see cref="RespSocket.IsLocal"/>. A <see cref="ClusterClient"/> always is.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>Called when a node refuses the credentials of a new connection.</summary>
    internal Action? Refused { get; init; }

    /// <summary>Gets the pushes on shared and rented connections, and an error when one is lost.</summary>
    internal IReplyReceiver? Listener { get; init; }

    /// <summary>
    /// Runs on each new shared (true) or rented connection before its first use. Returns why it is unusable, or null.
    /// </summary>
    internal Func<RespConnection, bool, Task<string?>>? Prepare { get; init; }

    /// <summary>
    /// No proxy stands before the nodes: an unknown endpoint means the node's own address, not the host that was asked.
    /// </summary>
    internal bool IsDirect { get; init; }
}
