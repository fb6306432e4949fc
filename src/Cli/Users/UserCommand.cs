using System.CommandLine;
using System.Security.Cryptography;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.Security;

namespace Trefoil.Cli.Users;

/// <summary><c>trefoil user</c>: the users and tokens of a cluster.</summary>
internal sealed class UserCommand(ClusterOptions shared)
{
    private const string RulesHelp = "Redis ACL rules (on, off, +@read, -keys, ~app:*, &news), and claims:RIGHTS:PREFIX "
        + "(read, write, review, admin), db:RIGHTS:NAME (read, write), metrics and admin. An empty prefix or name means "
        + "all. A leading '-' revokes.";

    private static readonly Dictionary<string, string> Roles = new()
    {
        ["reader"] = "~* &* +@all -@admin -@dangerous -@write -publish -spublish +info claims:read: db:read:",
        ["writer"] = "~* &* +@all -@admin -@dangerous +info claims:read,write: db:read,write:",
        ["admin"] = "~* &* +@all admin",
    };

    public static Command Build(TimeProvider time, Terminal terminal)
    {
        var verbs = new UserCommand(new(time, terminal));
        return new Command("user", "Manage users and tokens. They apply to every port of every node.")
        {
            verbs.List(), verbs.Add(), verbs.Set(), verbs.Password(),
            verbs.Change("remove", "Remove a user and close its connections.", [], (_, _) => new(null, "removed")),
            new Command("token", "Manage a user's tokens, which work as its password and as Bearer credentials.")
            {
                verbs.AddToken(), verbs.RemoveToken(),
            },
        };
    }

    private static Option<string?> FileOption() => new("--file")
    {
        Description = "Use this users_file of a static cluster instead of a node.",
        HelpName = "FILE",
    };

    private static Option<bool> StdinOption() =>
        new("--password-stdin") { Description = "Read the new password from stdin instead of generating one." };

    private static Argument<string> TokenName() => new("token") { Description = "A name for the token." };

    /// <summary>Only a hash of the password is sent.</summary>
    private static Edit WithPassword(bool fromStdin, IEnumerable<string> rules, string done)
    {
        string? password;
        try
        {
            password = !fromStdin ? RandomNumberGenerator.GetHexString(40, lowercase: true)
                : Console.IsInputRedirected ? new StreamReader(TextFile.Decode(Console.OpenStandardInput())).ReadLine()
                : Console.In.ReadLine();
        }
        catch (IOException error)
        {
            return Edit.Refused($"stdin cannot be read: {error.Message}");
        }

        return string.IsNullOrEmpty(password) ? Edit.Refused("stdin has no password.")
            : new([.. rules, UserRules.PasswordRule(password)], done, fromStdin ? null : ("password", password));
    }

    private static string[] RulesOf(User user) =>
        [.. UserRules.Write(user with { Passwords = [], Tokens = user.Tokens.Clear() }).Split(' ')];

    private static async Task<CliFailure?> ReportAsync(ClusterSession session, string name, Edit edit)
    {
        var secret = session.DryRun ? null : edit.Secret;
        await session.Output.WriteLineAsync(session.IsJson
            ? JsonText.Object(json =>
            {
                json.WriteString("user", name);
                json.WriteBoolean("dry_run", session.DryRun);
                if (secret is var (field, value))
                {
                    json.WriteString(field, value);
                }
            })
            : $"user {name} {(session.DryRun ? "would be " : "")}{edit.Done}"
                + (secret is var (kind, text) ? $"\n{kind} (shown only once): {text}" : ""));
        return null;
    }

    private Command List()
    {
        var file = FileOption();
        return shared.Looking("list", "List users with their rights and token names.", [file], async (parsed, session, cancellation) =>
        {
            if (parsed.GetValue(file) is { } path && !File.Exists(path))
            {
                return CliFailure.Failed($"there is no file {path}. Check --file.");
            }

            var (users, failure) = await new UserStore(session, parsed.GetValue(file)).ReadAsync(cancellation);
            session.Output.Write(failure is not null ? ""
                : session.IsJson ? JsonText.Object(json => json.Objects("users", users, user =>
                {
                    json.WriteString("name", user.Name);
                    json.Strings("rules", RulesOf(user));
                    json.Strings("tokens", user.Tokens.Keys);
                })) + "\n"
                : string.Concat(users.Select(user => $"{user.Name}: {string.Join(' ', RulesOf(user))}"
                    + (user.Tokens.IsEmpty ? "\n" : $" (tokens: {string.Join(", ", user.Tokens.Keys)})\n"))));
            return failure;
        });
    }

    private Command Add()
    {
        var rules = new Argument<string[]>("rules") { Description = RulesHelp, Arity = ArgumentArity.ZeroOrMore };
        var role = new Option<string?>("--role") { Description = "Rights on all data, applied before the rules." };
        role.AcceptOnlyFromAmong([.. Roles.Keys]);
        var stdin = StdinOption();
        return Change("add", "Create a user with a password.", [rules, role, stdin], isNew: true, edit: (parsed, _) =>
        {
            var granted = parsed.GetValue(role) is { } name ? Roles[name].Split(' ') : [];
            return WithPassword(parsed.GetValue(stdin), ["on", .. granted, .. parsed.GetValue(rules) ?? []], "created");
        });
    }

    private Command Set()
    {
        var rules = new Argument<string[]>("rules") { Description = RulesHelp, Arity = ArgumentArity.OneOrMore };
        return Change("set", "Grant or revoke rights, or turn a user on or off.", [rules],
            (parsed, _) => new(parsed.GetValue(rules), "changed"));
    }

    private Command Password()
    {
        var stdin = StdinOption();
        return Change("password", "Replace a user's passwords and close the connections that used them.", [stdin],
            (parsed, _) => WithPassword(parsed.GetValue(stdin), ["resetpass"], "changed: new password"));
    }

    private Command AddToken()
    {
        var name = TokenName();
        return Change("add", "Create a token.", [name], (parsed, user) =>
        {
            var label = parsed.GetValue(name)!;
            var (token, rule) = UserRules.NewToken(label);
            return UserRules.NameProblem(label) is { } problem ? Edit.Refused(problem + ".")
                : user!.Tokens.ContainsKey(label) ? Edit.Refused($"user {user.Name} already has a token '{label}'.")
                : new([rule], $"changed: token {label} added", ("token", token));
        });
    }

    private Command RemoveToken()
    {
        var name = TokenName();
        return Change("remove", "Revoke a token and close its connections.", [name], (parsed, user) =>
            parsed.GetValue(name) is { } label && user!.Tokens.ContainsKey(label)
                ? new([$"-token:{label}"], $"changed: token {label} revoked")
                : Edit.Refused($"user {user!.Name} has no such token. `trefoil user list` shows them."));
    }

    private Command Change(
        string verb, string description, Symbol[] own, Func<ParseResult, User?, Edit> edit, bool isNew = false)
    {
        var (argument, file) = (new Argument<string>("name") { Description = "The user's name." }, FileOption());
        return shared.Changing(verb, description, [argument, .. own, file], async (parsed, session, cancellation) =>
        {
            var (name, store) = (parsed.GetValue(argument)!, new UserStore(session, parsed.GetValue(file)));
            var (users, failure) = await store.ReadAsync(cancellation);
            var user = users.FirstOrDefault(known => known.Name == name);
            var change = failure is not null ? Edit.Refused("")
                : UserRules.NameProblem(name) is { } problem ? Edit.Refused(problem + ".")
                : isNew && user is not null ? Edit.Refused($"user {name} exists. Use `trefoil user set` to change it.")
                : !isNew && user is null ? Edit.Refused($"there is no user {name}. `trefoil user list` shows them.")
                : edit(parsed, user);
            return failure ?? change.Failure
                ?? (change.Rules is null && name == User.DefaultName
                    ? CliFailure.Usage("the default user cannot be removed. Use `trefoil user set default off`.")
                    : await store.WriteAsync(users, name, change.Rules, cancellation))
                ?? await ReportAsync(session, name, change);
        });
    }

    /// <summary>Rules to apply (null removes the user), the result message, and a secret to show.</summary>
    private sealed record Edit(string[]? Rules, string Done, (string Kind, string Value)? Secret = null)
    {
        public CliFailure? Failure { get; private init; }

        public static Edit Refused(string reason) => new([], "") { Failure = CliFailure.Usage(reason) };
    }
}
