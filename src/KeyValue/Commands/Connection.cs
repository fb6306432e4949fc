using System.Net;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Persistence;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Connections;

/// <summary>What one client is to the server, whatever carries its bytes: identity, protocol, modes, reply buffer.</summary>
/// <remarks>Owned by the flow that runs its commands. Other connections may read the counters (CLIENT LIST) and ask for its end (<see cref="Abort"/>).</remarks>
public sealed partial class Connection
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
        Context = new CommandContext(this, member, statistics);
    }

    /// <summary>Unique while the process lives; grows.</summary>
    public long Id { get; }

    /// <summary><c>ip:port</c> of the client.</summary>
    public string Address { get; internal set; }

    /// <summary><c>ip:port</c> it connected to.</summary>
    public string LocalAddress { get; internal set; }

    /// <summary>File descriptor, or -1 if the transport does not tell.</summary>
    public int Descriptor { get; internal set; } = -1;

    public long CreatedMs { get; }

    public long LastInteractionMs { get; internal set; }

    public string Name { get; internal set; } = "";

    public string LibraryName { get; internal set; } = "";

    public string LibraryVersion { get; internal set; } = "";

    public bool Authenticated { get; internal set; }

    /// <summary>Its login; null if it gave no credentials, or the port password.</summary>
    internal Caller? Caller { get; private set; }

    internal bool GavePortPassword { get; private set; }

    internal string UserName => Caller?.Name ?? User.DefaultName;

    internal IPAddress? Ip => IPEndPoint.TryParse(Address, out var endpoint) ? endpoint.Address : null;

    /// <summary>Its permissions, valid while these users are in force.</summary>
    internal (UserTable? Users, object? Permissions) Granted { get; set; }

    /// <summary>It waits for its own ACL command, whose reply it gets even if that revokes its login.</summary>
    internal bool IsChangingUsers { get; set; }

    /// <summary>The database that SELECT chose.</summary>
    internal int Database { get; set; }

    /// <summary>Where its commands run.</summary>
    internal ConnectionRoute Route { get; set; } = new();

    /// <summary>It began with TREFOIL.LOCAL: it stays on this node and sees the cluster, in either mode.</summary>
    internal bool IsLocal => Route.State == RouteState.Local;

    /// <summary>It is shown a plain Redis server.</summary>
    internal bool SeesStandalone => !IsLocal && _member.View.IsStandalone;

    /// <summary>READONLY was said: replicas may answer reads.</summary>
    public bool ReadOnly { get; internal set; }

    /// <summary>ASKING was said: holds for the next command.</summary>
    public bool Asking { get; internal set; }

    public bool NoEvict { get; internal set; }

    public bool NoTouch { get; internal set; }

    /// <summary>
    /// It said CLIENT CAPA REDIRECT. None is ever sent, since a standalone node relays to its primary.
    /// </summary>
    internal bool FollowsRedirects { get; set; }

    /// <summary>CLIENT IMPORT-SOURCE: in import mode it sees expired keys.</summary>
    internal bool IsImportSource { get; set; }

    /// <summary>Null unless CLIENT TRACKING is on.</summary>
    internal ITracker? Tracker { get; set; }

    internal long InputBytes { get; set; }

    internal long OutputBytes { get; private set; }

    /// <summary>Commands that have run.</summary>
    internal long Commands { get; set; }

    /// <summary>What happens to replies (CLIENT REPLY).</summary>
    public ReplyMode Replies { get; internal set; }

    /// <summary>Close once what is written has left (QUIT, protocol error).</summary>
    public bool CloseAfterReply { get; internal set; }

    /// <summary>A deferred command is under way.</summary>
    public bool Waiting { get; internal set; }

    public CommandSpec? LastCommand { get; internal set; }

    /// <summary>The newest record of a slot when this client last wrote to it: what WAIT counts copies of.</summary>
    internal ulong WrittenLsn { get; set; }

    /// <summary>Bytes of an unfinished command that are held.</summary>
    public int QueryBytes { get; internal set; }

    /// <summary>Bytes that the query buffer occupies.</summary>
    public int QueryCapacity
    {
        get;
        internal set
        {
            _clients.QueryBufferChanged(value - field);
            field = value;
        }
    }

    /// <summary>Replies not yet taken by the socket.</summary>
    public RespWriter Output { get; } = new();

    internal CommandContext Context { get; }

    /// <summary>What it waits for while it is <see cref="Waiting"/>.</summary>
    internal ValueTask Work { get; set; }

    /// <summary>What its thread holds while it runs commands; null if there is one event loop.</summary>
    internal LoopLock? Loops { get; set; }

    /// <summary>Its event loop was asked to close it: it runs no further batch, and is no longer listed.</summary>
    internal bool IsClosing { get => _isClosing; set => _isClosing = value; }

    /// <summary>What is sent instead of replies from SYNC to the end of the connection; null before.</summary>
    internal SnapshotStream? Streaming { get; set; }

    /// <summary>Whose script this client runs commands for; null for a real client.</summary>
    internal Connection? ScriptCaller { get; set; }

    /// <summary>When that script started: what TIME answers in it.</summary>
    internal long ScriptMicros { get; private set; }

    /// <summary>Makes this the client of a script: it takes the caller's login, database and modes.</summary>
    internal void ActFor(Connection caller, long nowMicros)
    {
        (ScriptCaller, ScriptMicros, Output.Protocol) = (caller, nowMicros, 2);
        (Caller, GavePortPassword, Authenticated) = (caller.Caller, caller.GavePortPassword, caller.Authenticated);
        (Database, ReadOnly, Asking, NoTouch) = (caller.Database, caller.ReadOnly, caller.Asking, caller.NoTouch);
        (Granted, WrittenLsn) = (caller.Granted, caller.WrittenLsn);
    }

    /// <summary>Closes without waiting for what is written; from any thread, at any time.</summary>
    public void Abort()
    {
        _abort();
        Route.Close();
    }

    internal void LogIn(Caller? caller, bool gavePortPassword = false) =>
        (Caller, GavePortPassword, Granted, Authenticated) = (caller, gavePortPassword, default, true);

    /// <summary>Back to what a new connection is (RESET).</summary>
    internal void Reset(bool authenticated)
    {
        _clients.Forget(this);
        (Name, Database) = ("", 0);
        Output.Protocol = 2;
        ReadOnly = Asking = NoEvict = NoTouch = IsImportSource = false;
        Replies = ReplyMode.On;
        Transaction = null;
        DropWatches();
        Hears = MessageSources.All;
        (Authenticated, Caller, GavePortPassword, Granted) = (authenticated, null, false, default);
    }

    /// <summary>True once more than the soft limit has been unread for its whole time.</summary>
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

/// <summary>CLIENT REPLY.</summary>
public enum ReplyMode
{
    On,
    Off,

    /// <summary>SKIP was just said: its own (absent) reply does not count.</summary>
    SkipNext,

    /// <summary>The command that runs now gets no reply.</summary>
    Skip,
}
