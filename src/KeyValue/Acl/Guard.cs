using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.PubSub;
using Trefoil.Security;

namespace Trefoil.KeyValue.Acl;

/// <summary>Logins, permission checks and revocation on the RESP port.</summary>
internal sealed class Guard(
    ShardMember member, ClientRegistry clients, Monitors monitors, PubSubHub hub, AccessControl access)
{
    public const string NoAuth = "NOAUTH Authentication required.";
    public const string WrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";
    public const string Throttled = "ERR too many failed logins. Try again in a few seconds";

    public const string NoPassword = "ERR AUTH <password> called without any password configured for the default user. "
        + "Are you sure your configuration is correct?";

    private UserTable _swept = access.Users;
    private bool _sweepsAgain;

    public AccessControl Access => access;

    public AclLog Log { get; } = new();

    /// <summary>True if a new connection must log in.</summary>
    public bool NeedsLogin => !access.Users.IsOpen;

    /// <summary>Sets this node's <c>requirepass</c>, for all its ports.</summary>
    public void SetPassword(string password)
    {
        member.Settings.Password = password;
        access.SetRequirePass(password);
    }

    /// <summary>Logs in the client that has just given the default user this password, if it is that user.</summary>
    public void KeepLogin(Connection client, string password)
    {
        if (client.UserName != User.DefaultName || password.Length == 0)
        {
            return;
        }

        var users = access.Users;
        var credential = users.RequirePass is not null ? UserTable.RequirePassCredential
            : users.Default.Passwords.FirstOrDefault(UserTable.NoCredential);
        client.LogIn(new(access, User.DefaultName, credential));
        client.Credentials = new(User.DefaultName, Encoding.UTF8.GetBytes(password));
    }

    /// <summary>The client's user; null if it must log in, or its login was revoked.</summary>
    public User? UserOf(Connection client) =>
        !client.Authenticated && NeedsLogin ? null : (client.Caller ?? access.Anonymous).User;

    public bool IsToken(ReadOnlySpan<byte> secret) =>
        access.Users.OwnerOfToken(Convert.ToHexStringLower(SHA256.HashData(secret))) is { IsEnabled: true };

    /// <summary>Writes the error and returns true if the client may not run the current command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Refuse(CommandContext context, CommandSpec spec) =>
        !(context.Client.Granted is (var users, Permissions granted) && users == access.Users
            && (granted.IsUnrestricted || granted.PlainlyAllows(spec, context.Words)))
        && Check(context, spec);

    /// <summary>Why the client may not run a script's command in the script's database; null if it may.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Denial? DenialOf(Connection client, CommandSpec spec, CommandArguments words, int database) =>
        client.Granted is (var users, Permissions granted) && users == access.Users
            && (granted.IsUnrestricted || granted.PlainlyAllows(spec, words)) ? null
        : UserOf(client) is { } user
            ? Permissions.Of(user).Check(spec, words, DatabaseAccess.Of(spec, database, member.Store))
        : new("command", spec.Name);

    /// <summary>Records a denial in ACL LOG and the audit log.</summary>
    public void NoteRefusal(Connection client, CommandSpec spec, Denial denial, string user)
    {
        Log.Add(client,
            denial.Reason == "database" ? denial with { Subject = denial.Subject.ToLowerInvariant() } : denial, user);
        access.Audit.Refused(user, (client.ScriptCaller ?? client).Ip, spec.Name, $"no permission for the {denial.Reason}");
    }

    /// <summary>Checks credentials, inline or deferred, then calls back on the event loop with any error.</summary>
    /// <remarks>A token identifies its own user, so it may be sent as the default user's password.</remarks>
    public void LogIn(CommandContext context, string name, ReadOnlySpan<byte> secret, Action<string?> answer)
    {
        var (client, given) = (context.Client, new Credentials(name, secret.ToArray()));
        var pending = access.LoginAsync(name == User.DefaultName ? null : name, secret, client.Ip);
        if (pending.IsCompletedSuccessfully)
        {
            Finish(pending.Result);
        }
        else
        {
            context.Defer(FinishAsync(pending));
        }

        async ValueTask<Action<Wire.Resp.RespWriter>> FinishAsync(ValueTask<Login> checking)
        {
            var login = await checking;
            return _ => Finish(login);
        }

        void Finish(Login login)
        {
            if (login.Caller is not null)
            {
                client.LogIn(login.Caller);
                client.Credentials = given;
            }
            else if (login.IsEarly)
            {
                answer($"LOADING {Login.Early}");
                return;
            }
            else
            {
                // An unknown name may be a password in the wrong field.
                Log.Add(client, new("auth", "auth"), access.Users.Find(name)?.Name ?? "(unknown)");
            }

            answer(login.Caller is not null ? null : login.IsThrottled ? Throttled : WrongPassword);
        }
    }

    /// <summary>Whether the client may see this key's name.</summary>
    public bool MayRead(Connection client, byte[] key, int database) =>
        UserOf(client) is { } user && Permissions.Of(user).MayRead(key, database);

    /// <summary>Whether the command in the context may read keys that it does not name.</summary>
    public bool MayReadAllKeys(CommandContext context) => UserOf(context.Client) is { } user
        && Permissions.Of(user).MayReadAllKeys(context.Command, context.Client.Database);

    /// <summary>After users change, revokes what open connections are no longer allowed to do.</summary>
    /// <remarks>The next call sweeps again, for a command that another thread had checked but not yet run.</remarks>
    public void Sweep()
    {
        var users = access.Users;
        if (users == _swept && !_sweepsAgain)
        {
            return;
        }

        (_sweepsAgain, _swept) = (users != _swept, users);
        foreach (var client in clients.All.Where(client => !client.IsChangingUsers))
        {
            if (IsRevoked(client))
            {
                client.Abort();
            }
            else if (client.Blocked is BlockedCommand { Command: { } command } blocked && UserOf(client) is { } user
                && Permissions.Of(user).Check(command.Spec, new(command.Arguments, command.Ranges), client.Database)
                    is { } denial)
            {
                blocked.End(reply => reply.Error(denial.Error(user.Name)));
            }
        }
    }

    /// <summary>Completes the client's own change of users. It gets its reply even if its login was revoked.</summary>
    public void EndChange(Connection client)
    {
        Sweep();
        if (IsRevoked(client))
        {
            hub.Forget(client);
            monitors.Remove(client);
            client.CloseAfterReply = true;
        }
        else
        {
            client.IsChangingUsers = false;
        }
    }

    private bool Check(CommandContext context, CommandSpec spec)
    {
        var (client, users) = (context.Client, access.Users);
        if (spec.Has(CommandFlags.NoAuth))
        {
            return false;
        }

        if (UserOf(client) is not { } user)
        {
            context.Reply.Error(NoAuth);
            access.Audit.Refused(client.Caller?.Name, client.Ip, spec.Name, "not authenticated");
            return true;
        }

        var permissions = Permissions.Of(user);
        client.Granted = (client.Authenticated ? users : null, permissions);
        if (permissions.Check(spec, context.Words, DatabaseOf(client, spec)) is not { } denial)
        {
            return false;
        }

        context.Reply.Error(client.Running is null ? denial.Error(user.Name)
            : "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
                + "This command is no longer allowed for the following reason: no permission"
                + denial.Reason switch
                {
                    "command" => " to execute the command or subcommand",
                    "key" => " to touch the specified keys",
                    "channel" => " to access one of the channels used as arguments",
                    _ => "",
                });
        client.LastCommand = client.Running is null ? spec : client.Context.Commands.Find("exec"u8);
        NoteRefusal(client, spec, denial, user.Name);
        return true;
    }

    /// <summary>A queued command will run in the database of the last SELECT before it. EXEC checks it again.</summary>
    private int DatabaseOf(Connection client, CommandSpec spec) =>
        DatabaseAccess.Of(spec, client.Transaction?.Selected ?? client.Database, member.Store);

    /// <summary>True if the client has lost its login, or the right to something that keeps sending it data.</summary>
    private bool IsRevoked(Connection client)
    {
        if (UserOf(client) is not { } user)
        {
            return client.Authenticated || client.IsSubscribed || client.IsMonitor || client.Blocked is not null;
        }

        var sets = Permissions.Of(user).Sets;
        return (client.IsMonitor && !MayRun("monitor"u8)) || (client.Streaming is not null && !MayRun("sync"u8))
            || !MayListen(SubscriptionKind.Channel, "subscribe"u8) || !MayListen(SubscriptionKind.Shard, "ssubscribe"u8)
            || !MayListen(SubscriptionKind.Pattern, "psubscribe"u8);

        bool MayRun(ReadOnlySpan<byte> command) =>
            client.Context.Commands.Find(command) is { } spec && sets.Any(set => set.MayRun(spec));

        bool MayListen(SubscriptionKind kind, ReadOnlySpan<byte> command) =>
            !client.IsSubscribed || hub.NamesOf(client, kind) is not { Length: > 0 } names
            || (client.Context.Commands.Find(command) is { } spec && names.All(name =>
                sets.Any(set => set.MayRun(spec) && set.MayUseChannel(name, kind == SubscriptionKind.Pattern))));
    }
}
