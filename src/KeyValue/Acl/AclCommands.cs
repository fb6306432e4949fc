using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Trefoil.KeyValue.Commands;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Acl;

/// <summary>The subcommands of ACL, and TREFOIL.RIGHTS for gateways.</summary>
internal sealed class AclCommands(Guard guard)
{
    private const int MaxPasswordBits = 4096;

    public IEnumerable<CommandBinding> Bindings =>
    [
        new("acl|setuser", SetUser),
        new("acl|deluser", DeleteUsers),
        new("acl|getuser", GetUser),
        new("acl|list", context => Texts(context.Reply,
            [.. UsersOf(context).All.Select(user => $"user {user.Name} {UserRules.Write(user, withDefaults: true)}")])),
        new("acl|users", context => Texts(context.Reply, [.. UsersOf(context).All.Select(user => user.Name)])),
        new("acl|whoami", context => context.Reply.Bulk(context.Client.UserName)),
        new("acl|cat", Categories),
        new("acl|genpass", GeneratePassword),
        new("acl|dryrun", DryRun),
        new("acl|log", Log),
        new("acl|save", NoFile),
        new("acl|load", NoFile),
        new("acl|help", HelpText.Subcommands),
        new("trefoil.rights", OwnRights),
    ];

    private UserTable UsersOf(CommandContext context) => guard.Access.Users;

    private static string[] TextsFrom(CommandContext context, int first) =>
        [.. Enumerable.Range(first, context.Count - first).Select(i => Encoding.UTF8.GetString(context[i]))];

    private static void Texts(RespWriter reply, IReadOnlyList<string> texts)
    {
        reply.Array(texts.Count);
        foreach (var text in texts)
        {
            reply.Bulk(text);
        }
    }

    private void SetUser(CommandContext context)
    {
        if (!context.AcceptsList(2))
        {
            return;
        }

        var (words, member) = (TextsFrom(context, 2), context.Member);
        var problem = words[0].AsSpan().ContainsAny(' ', '\0') ? "Usernames can't contain spaces or null characters"
            : Enumerable.Range(2, words.Length).Any(i => !Utf8.IsValid(context[i]))
                ? "Rules must be UTF-8. Give a binary password as '#' and its SHA-256"
            : null;
        if (problem is not null)
        {
            context.Reply.Error($"ERR {problem}");
            return;
        }

        var rules = words[1..];
        if (member.Settings.DefaultChannels is "allchannels" and var channels)
        {
            string[] first = UsersOf(context).Find(words[0]) is null ? [channels] : [];
            rules = [.. first, .. rules.SelectMany(
                rule => rule.Equals("reset", StringComparison.OrdinalIgnoreCase) ? [rule, channels] : new[] { rule })];
        }

        Change(context, async () =>
            await guard.Access.ChangeAsync(words[0], rules, member.Stopping) is { } refusal
                ? reply => reply.Error($"ERR {refusal}")
                : reply => reply.Ok());
    }

    private void DeleteUsers(CommandContext context)
    {
        var (names, member) = (TextsFrom(context, 2), context.Member);
        if (names.Contains(User.DefaultName))
        {
            context.Reply.Error("ERR The 'default' user cannot be removed"u8);
            return;
        }

        Change(context, async () =>
        {
            var (access, deleted) = (guard.Access, 0);
            foreach (var name in names)
            {
                var refusal = await access.DeleteAsync(name, member.Stopping);
                var mayRemain = refusal == AccessControl.NoMajority || access.Users.Find(name) is not null;
                if (refusal is not null && mayRemain)
                {
                    var earlier = deleted > 0 ? $" ({deleted} users before this one were deleted)" : "";
                    return reply => reply.Error($"ERR {refusal}{earlier}");
                }

                deleted += refusal is null ? 1 : 0;
            }

            return reply => reply.Integer(deleted);
        });
    }

    private void Change(CommandContext context, Func<Task<Action<RespWriter>>> change)
    {
        context.Client.IsChangingUsers = true;
        context.Defer(RunAsync());

        async ValueTask<Action<RespWriter>> RunAsync()
        {
            var answer = await change();
            return reply =>
            {
                answer(reply);
                guard.EndChange(context.Client);
            };
        }
    }

    /// <summary>Replies with Redis' fields, then any token names and rights on the other ports.</summary>
    private void GetUser(CommandContext context)
    {
        var reply = context.Reply;
        if (UsersOf(context).Find(Encoding.UTF8.GetString(context[2])) is not { } user)
        {
            reply.Null();
            return;
        }

        var rights = string.Join(' ', UserRules.RightsOf(user));
        reply.Map(7 + (user.Tokens.IsEmpty ? 0 : 1) + (rights.Length == 0 ? 0 : 1));
        reply.Bulk("flags"u8);
        reply.Set(user.NoPass ? 3 : 2);
        reply.Bulk(user.IsEnabled ? "on"u8 : "off"u8);
        if (user.NoPass)
        {
            reply.Bulk("nopass"u8);
        }

        reply.Bulk(UserRules.Sanitize);
        reply.Bulk("passwords"u8);
        Texts(reply, user.Passwords);
        Rules(user);
        reply.Bulk("selectors"u8);
        reply.Array(user.Selectors.Length);
        foreach (var selector in user.Selectors)
        {
            reply.Map(4);
            Rules(selector);
        }

        if (!user.Tokens.IsEmpty)
        {
            reply.Bulk("tokens"u8);
            Texts(reply, [.. user.Tokens.Keys]);
        }

        if (rights.Length > 0)
        {
            Field("rights", rights);
        }

        void Rules(User set)
        {
            Field("commands", string.Join(' ', UserRules.CommandsOf(set)));
            Field("keys", string.Join(' ', set.Keys));
            Field("channels", string.Join(' ', set.Channels));
            Field("databases", UserRules.KeyDatabasesOf(set) ?? "");
        }

        void Field(string name, string value)
        {
            reply.Bulk(name);
            reply.Bulk(value);
        }
    }

    private static void Categories(CommandContext context)
    {
        if (HasTooManyArguments(context))
        {
            return;
        }

        if (TextsFrom(context, 2) is not [var name])
        {
            Texts(context.Reply, Permissions.Categories);
        }
        else if (name.ToLowerInvariant() is var category && Permissions.Categories.Contains(category))
        {
            var members = context.Commands.All.Where(spec => spec.AclCategories.Contains(category));
            Texts(context.Reply, [.. members.Select(spec => spec.Name)]);
        }
        else
        {
            context.Reply.Error($"ERR Unknown category '{name[..Math.Min(name.Length, 128)]}'");
        }
    }

    private static void GeneratePassword(CommandContext context)
    {
        var bits = 256L;
        if (HasTooManyArguments(context) || (context.Count == 3 && !context.TryInteger(2, out bits)))
        {
            return;
        }

        if (bits is <= 0 or > MaxPasswordBits)
        {
            context.Reply.Error("ERR ACL GENPASS argument must be the number of bits for the output password, "
                + $"a positive number up to {MaxPasswordBits}");
            return;
        }

        context.Reply.Bulk(RandomNumberGenerator.GetHexString(((int)bits + 3) / 4, lowercase: true));
    }

    private void DryRun(CommandContext context)
    {
        const int Offset = 3;
        var spec = context.Commands.Find(context[Offset]);
        if (spec is { Subcommands.Count: > 0 } && context.Count > Offset + 1)
        {
            spec = CommandTable.Find(spec, context[Offset + 1]);
        }

        if (UsersOf(context).Find(Encoding.UTF8.GetString(context[2])) is not { } user)
        {
            context.Reply.Error([.. "ERR User '"u8, .. context[2], .. "' not found"u8]);
        }
        else if (spec is null)
        {
            context.Reply.Error([.. "ERR Command '"u8, .. context[Offset], .. "' not found"u8]);
        }
        else if (!spec.AcceptsArity(context.Count - Offset))
        {
            context.Reply.Error($"ERR wrong number of arguments for '{spec.Name}' command");
        }
        else if (Permissions.Of(user).Check(
            spec, context.Words, DatabaseAccess.Of(spec, context.Client.Database, context.Store), Offset) is { } denial)
        {
            context.Reply.Bulk(Encoding.Latin1.GetBytes(denial.Details(user.Name)));
        }
        else
        {
            context.Reply.Ok();
        }
    }

    private void Log(CommandContext context)
    {
        var (log, count) = (guard.Log, 10L);
        if (context.Count == 3 && context.Is(2, "RESET"u8))
        {
            log.Reset();
            context.Reply.Ok();
        }
        else if (!HasTooManyArguments(context) && (context.Count == 2 || context.TryInteger(2, out count)))
        {
            log.Write(context.Reply, count, context.NowMs);
        }
    }

    private static void NoFile(CommandContext context) => context.Reply.Error(
        "ERR This instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER "
        + "command and then issue a CONFIG REWRITE (assuming you have a configuration file set) in order to store "
        + "users in the configuration.");

    /// <summary>Replies with the caller's name, whether it logged in, and its command, key and channel rules.</summary>
    /// <remarks>Without a login it replies as to a new connection, since a gateway's represents new clients.</remarks>
    private void OwnRights(CommandContext context)
    {
        var client = context.Client;
        var isProven = client.Caller is { IsProven: true };
        if (guard.UserOf(client) is not { } user || (!isProven && user.Name == User.DefaultName && guard.NeedsLogin))
        {
            context.Reply.Error(Guard.NoAuth);
            return;
        }

        context.Reply.Array(3);
        context.Reply.Bulk(user.Name);
        context.Reply.Integer(isProven ? 1 : 0);
        Texts(context.Reply, [.. UserRules.PermissionsOf(user)]);
    }

    private static bool HasTooManyArguments(CommandContext context)
    {
        if (context.Count > 3)
        {
            context.UnknownSubcommand();
        }

        return context.Count > 3;
    }
}
