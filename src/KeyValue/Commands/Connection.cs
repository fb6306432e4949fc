using System.Net;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Settings;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>The transport-independent state of one client: identity, protocol, modes, reply buffer.</summary>
/// <remarks>Owned by the flow that runs its commands. Other connections may read the counters (CLIENT LIST) and call
/// <see cref="Abort"/>.</remarks>
internal sealed partial class Connection
{
    private readonly Action _abort;
    private readonly ShardMember _member;
    private readonly ClientRegistry _clients;
    private readonly ServerStatistics _statistics;
    private readonly BusyScripts _busy;
    private long _overSoftSinceMs;
    private volatile bool _isClosing;

    internal Connection(
        string address, string localAddress, Action abort, ShardMember member, ClientRegistry clients,
        ServerStatistics statistics, BusyScripts busy)
    {
        (_abort, _member, _clients, _statistics, _busy) = (abort, member, clients, statistics, busy);
        (Id, Address, LocalAddress) = (clients.NextId(), address, localAddress);
        CreatedMs = LastInteractionMs = member.NowMs;
        _account = new(member.Group.Output, this, member.Time);
        Context = new CommandContext(this, member, statistics);
    }

    /// <summary>Increasing, and unique within the process.</summary>
    public long Id { get; }

    /// <summary><c>ip:port</c> of the client.</summary>
    public string Address { get; internal set; }

    /// <summary><c>ip:port</c> that the client connected to.</summary>
    public string LocalAddress { get; internal set; }

    /// <summary>File descriptor, or -1 if the transport does not expose one.</summary>
    public int Descriptor { get; internal set; } = -1;

    public long CreatedMs { get; }

    public long LastInteractionMs { get; internal set; }

    public string Name { get; internal set; } = "";

    public string LibraryName { get; internal set; } = "";

    public string LibraryVersion { get; internal set; } = "";

    public bool Authenticated { get; internal set; }

    /// <summary>The client's login; null if it gave no credentials or used the port password.</summary>
    internal Caller? Caller { get; private set; }

    /// <summary>What the client logged in with, to log it in again at the next primary; null if it did not.</summary>
    internal Credentials? Credentials { get; set; }

    /// <summary>
    /// How many of the next commands rebuild a moved session. They get no reply, and an error closes it.
    /// </summary>
    internal int SilentCommands { get; set; }

    /// <summary>Null unless its records get receipts.</summary>
    internal IJournal? Journal { get; set; }

    internal Repetition Repetition { get; set; }

    /// <summary>How long the current command has been blocked at earlier primaries.</summary>
    internal TimeSpan Waited { get; set; }

    /// <summary>Set if a blocked command has ended without a reply. The connection must then move, or close.</summary>
    internal InterruptedCommand? Interrupted { get; set; }

    internal string UserName => Caller?.Name ?? User.DefaultName;

    internal IPAddress? Ip => IPEndPoint.TryParse(Address, out var endpoint) ? endpoint.Address : null;

    internal int LocalPort => IPEndPoint.TryParse(LocalAddress, out var endpoint) ? endpoint.Port : 0;

    /// <summary>Cached permissions, valid while <c>Users</c> is the current user table.</summary>
    internal (UserTable? Users, object? Permissions) Granted { get; set; }

    /// <summary>The client awaits its own ACL command, and gets the reply even if that revokes its login.</summary>
    internal bool IsChangingUsers { get; set; }

    internal int Database { get; set; }

    internal ConnectionRoute Route { get; set; } = new();

    /// <summary>The client began with TREFOIL.LOCAL: it stays here and sees the cluster in either mode.</summary>
    internal bool IsLocal => Route.State == RouteState.Local;

    /// <summary>The client has connected to another node or a gateway, which passes its commands on.</summary>
    internal bool IsRelayed => Route.State == RouteState.Incoming;

    /// <summary>The client sees a standalone Redis server.</summary>
    internal bool SeesStandalone => !IsLocal && _member.View.IsStandalone;

    /// <summary>The client sees a replica of that server.</summary>
    internal bool SeesReplica => (ScriptCaller ?? this).Route.State == RouteState.Replica;

    /// <summary>The primary that ROLE, INFO and HELLO name; null if they show a primary.</summary>
    /// <remarks>A former primary relays the clients of its data port. If they saw two primaries, they could choose that
    /// node, and StackExchange.Redis would not always leave it when it stops.</remarks>
    internal NodeRecord? ShownPrimary => _member.Cluster.Topology.Find(
        IsRelayed && Route.IsFromDataPort ? _member.Cluster.Self : _member.View.Primary);

    /// <summary>The client sent READONLY, so replicas may serve its reads.</summary>
    public bool ReadOnly { get; internal set; }

    /// <summary>The client sent ASKING, which applies to the next command.</summary>
    public bool Asking { get; internal set; }

    public bool NoEvict { get; internal set; }

    public bool NoTouch { get; internal set; }

    /// <summary>Set by CLIENT CAPA REDIRECT. None is ever sent: a standalone node relays to its primary.</summary>
    internal bool FollowsRedirects { get; set; }

    /// <summary>Set by CLIENT IMPORT-SOURCE: in import mode, this client sees expired keys.</summary>
    internal bool IsImportSource { get; set; }

    /// <summary>Null unless CLIENT TRACKING is on.</summary>
    internal ITracker? Tracker { get; set; }

    internal long InputBytes { get; set; }

    internal long OutputBytes { get; private set; }

    /// <summary>The number of commands run.</summary>
    internal long Commands { get; set; }

    /// <summary>The mode set by CLIENT REPLY.</summary>
    public ReplyMode Replies { get; internal set; }

    /// <summary>Close the connection once the output is sent (QUIT, protocol error).</summary>
    public bool CloseAfterReply { get; internal set; }

    /// <summary>A deferred command is in progress.</summary>
    public bool Waiting { get; internal set; }

    public CommandSpec? LastCommand { get; internal set; }

    /// <summary>The slot's last LSN at this client's latest write. WAIT counts the replicas that have it.</summary>
    internal ulong WrittenLsn { get; set; }

    /// <summary>Buffered bytes of an incomplete command.</summary>
    public int QueryBytes { get; internal set; }

    /// <summary>Bytes that the query buffer occupies.</summary>
    public int QueryCapacity
    {
        get;
        internal set
        {
            _member.Group.QueryBufferChanged(value - field);
            field = value;
        }
    }

    /// <summary>Replies not yet written to the socket.</summary>
    public RespWriter Output { get; } = new();

    internal CommandContext Context { get; }

    /// <summary>The work awaited while <see cref="Waiting"/> is true.</summary>
    internal ValueTask Work { get; set; }

    /// <summary>The lock that its thread holds while running commands; null with a single event loop.</summary>
    internal LoopLock? Loops { get; set; }

    /// <summary>Its event loop was asked to close it. It runs no more batches and is no longer listed.</summary>
    internal bool IsClosing { get => _isClosing; set => _isClosing = value; }

    /// <summary>The stream that replaces replies from SYNC until the connection ends; null before SYNC.</summary>
    internal SnapshotStream? Streaming { get; set; }

    /// <summary>The client whose script this connection runs commands for; null for a real client.</summary>
    internal Connection? ScriptCaller { get; set; }

    /// <summary>The start time of that script, which TIME returns inside it.</summary>
    internal long ScriptMicros { get; private set; }

    /// <summary>Makes this a script's client, with the caller's login, database and modes.</summary>
    internal void ActFor(Connection caller, long nowMicros)
    {
        (ScriptCaller, ScriptMicros, Output.Protocol) = (caller, nowMicros, 2);
        (Caller, Authenticated) = (caller.Caller, caller.Authenticated);
        (Database, ReadOnly, Asking, NoTouch) = (caller.Database, caller.ReadOnly, caller.Asking, caller.NoTouch);
        (Granted, WrittenLsn) = (caller.Granted, caller.WrittenLsn);
    }

    /// <summary>Closes the connection without sending pending output. Safe from any thread at any time.</summary>
    public void Abort()
    {
        _abort();
        Route.Close();
    }

    internal void LogIn(Caller caller) => (Caller, Granted, Authenticated) = (caller, default, true);

    /// <summary>Restores the state of a new connection (RESET).</summary>
    internal void Reset(bool authenticated)
    {
        _clients.Forget(this);
        (Name, Database, Credentials) = ("", 0, null);
        Output.Protocol = 2;
        ReadOnly = Asking = NoEvict = NoTouch = IsImportSource = false;
        Replies = ReplyMode.On;
        Transaction = null;
        DropWatches();
        Hears = MessageSources.All;
        (Authenticated, Caller, Granted) = (authenticated, null, default);
    }

    /// <summary>True once unread output has exceeded the soft limit for the limit's whole duration.</summary>
    internal bool OverSoftLimit(OutputLimit limit, long nowMs)
    {
        if (limit.Soft == 0 || Pending <= limit.Soft)
        {
            _overSoftSinceMs = 0;
            return false;
        }

        _overSoftSinceMs = _overSoftSinceMs == 0 ? nowMs : _overSoftSinceMs;
        return nowMs - _overSoftSinceMs > limit.SoftSeconds * 1000L;
    }
}

/// <summary>A user name, and its password or token.</summary>
internal sealed record Credentials(string Name, byte[] Secret);

/// <summary>CLIENT REPLY.</summary>
internal enum ReplyMode
{
    On,
    Off,

    /// <summary>SKIP was just received. Its own (absent) reply does not count as the skipped one.</summary>
    SkipNext,

    /// <summary>The current command gets no reply.</summary>
    Skip,
}
