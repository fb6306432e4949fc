using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>CONFIG GET, SET, REWRITE, RESETSTAT over <see cref="ConfigTable"/>.</summary>
internal static class ConfigCommands
{
    private const int MaxPolls = 200;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    public static void Get(CommandContext context)
    {
        if (!context.AcceptsList(2))
        {
            return;
        }

        var asked = Enumerable.Range(2, context.Count - 2).Select(i => Encoding.Latin1.GetString(context[i])).ToList();
        var patterns = asked.ConvertAll(text => Encoding.Latin1.GetBytes(text.ToLowerInvariant()));
        var found = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var parameter in ConfigTable.All.Concat(context.Server.HostParameters))
        {
            var bytes = Encoding.ASCII.GetBytes(parameter.Name);
            if (patterns.FindIndex(pattern => GlobPattern.IsMatch(pattern, bytes)) is >= 0 and var first)
            {
                // An exact name is echoed in the client's spelling.
                var name = Ascii.EqualsIgnoreCase(asked[first], parameter.Name) ? asked[first] : parameter.Name;
                found[name] = parameter.Get(context.Server);
            }
        }

        if (context.Client.SeesStandalone && found.ContainsKey("cluster-enabled"))
        {
            found["cluster-enabled"] = "no";
        }

        context.Reply.Map(found.Count);
        foreach (var (name, value) in found)
        {
            context.Reply.Bulk(name);
            context.Reply.Bulk(value);
        }
    }

    /// <summary>All or nothing: everything is checked before anything is set.</summary>
    public static void Set(CommandContext context)
    {
        if (context.Count % 2 != 0)
        {
            context.SyntaxError();
            return;
        }

        var changes = new List<(ConfigParameter Parameter, string Value)>();
        for (var i = 2; i < context.Count; i += 2)
        {
            var name = Encoding.Latin1.GetString(context[i]);
            var parameter = ConfigTable.Find(name) ?? context.Server.HostParameters
                .FirstOrDefault(known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (parameter is null)
            {
                context.Reply.Error(Encoding.Latin1.GetBytes($"ERR Unknown option or number of arguments for CONFIG SET - '{name}'"));
                return;
            }

            var value = Encoding.UTF8.GetString(context[i + 1]);
            if (parameter.Name == "cluster-enabled" && context.Client.SeesStandalone)
            {
                parameter = parameter with { Get = _ => "no" };
            }

            var problem = changes.Exists(change => change.Parameter == parameter)
                ? "duplicate parameter"
                : parameter.Check(context.Server, value) ?? ScopeProblem(context, parameter, value);
            if (problem is not null)
            {
                context.Reply.Error(Encoding.Latin1.GetBytes($"ERR CONFIG SET failed (possibly related to argument '{name}') - {problem}"));
                return;
            }

            changes.Add((parameter, value));
        }

        changes.RemoveAll(change => change.Parameter.IsImmutable);
        Change(context, changes);
    }

    /// <summary>Why the change would miss a node that the client means; null if it would not.</summary>
    private static string? ScopeProblem(CommandContext context, ConfigParameter parameter, string value) =>
        parameter.Name == PasswordChange.Name ? PasswordChange.Problem(context.Server, value)
        : context.Client.IsRelayed && NodeSettings.Names.Contains(NameOf(parameter))
            ? "it belongs to one node, and " + RelayCommands.WrongNode(context, $"config set {parameter.Name} VALUE")
        : null;

    /// <summary>The first row with a key is the one that is not an alias.</summary>
    private static string NameOf(ConfigParameter parameter) =>
        ConfigTable.All.FirstOrDefault(row => row.Key == parameter.Key, parameter).Name;

    private static void Change(CommandContext context, List<(ConfigParameter Parameter, string Value)> changes)
    {
        var server = context.Server;
        var shared = changes.Select(change => change.Parameter).Where(_ => context.Client.SeesStandalone).ToList();
        server.Shared.CatchUp();
        if (changes.Find(change => change.Parameter.Name == PasswordChange.Name) is ({ }, _) password)
        {
            changes.Remove(password);
            context.Defer(SetWithPasswordAsync(server, context.Client, password, changes, shared));
            return;
        }

        if (changes.Exists(change => change.Parameter.IsCommitted(server)))
        {
            context.Defer(SetForAllAsync(server, changes, shared));
            return;
        }

        Apply(server, changes);
        var sharing = server.Shared.ShareAsync(shared);
        var isPublished = changes.Exists(change => NodeSettings.Names.Contains(change.Parameter.Name));
        if (isPublished || !context.Member.Group.IsLevel || sharing is not { IsCompleted: true, Result: null })
        {
            context.Defer(PublishAsync(server, sharing));
            return;
        }

        context.Reply.Ok();
    }

    /// <summary>Stores the password first. If that fails, nothing else is set.</summary>
    private static async ValueTask<Action<RespWriter>> SetWithPasswordAsync(
        KeyValueServer server, Connection client, (ConfigParameter Parameter, string Value) password,
        List<(ConfigParameter Parameter, string Value)> others, List<ConfigParameter> shared)
    {
        client.IsChangingUsers = true;
        var isLocal = !PasswordChange.IsForAllNodes(server) && password.Value != server.Settings.Password;
        var problem = await PasswordChange.StoreAsync(server, password.Value);
        var answer = problem is null ? await SetForAllAsync(server, others, shared)
            : reply => reply.Error($"ERR CONFIG SET failed (possibly related to argument 'requirepass') - {problem}");
        return reply =>
        {
            if (problem is null)
            {
                Apply(server, isLocal ? [password] : []);
                server.Guard.KeepLogin(client, password.Value);
            }

            answer(reply);
            server.Guard.EndChange(client);
        };
    }

    /// <summary>The value is local, so it stays set even if it cannot be published to the cluster now.</summary>
    private static async ValueTask<Action<RespWriter>> PublishAsync(KeyValueServer server, Task<string?> sharing)
    {
        // The other key members of this process apply it in their next tick, unless a long command holds that up.
        for (var polls = 0; polls < MaxPolls && !server.Member.Group.IsLevel; polls++)
        {
            await Task.Delay(Poll, server.Time);
        }

        if (await server.Member.Published.PublishAsync() is { } refusal)
        {
            server.Warn($"CONFIG SET has no effect on other nodes until the cluster accepts the value: {refusal}");
        }

        return await sharing is { } problem
            ? reply => reply.Error($"ERR CONFIG SET has changed this node, but perhaps no other: {problem}")
            : reply => reply.Ok();
    }

    /// <summary>Commits the cluster-wide values first. If that fails, nothing else is set.</summary>
    private static async ValueTask<Action<RespWriter>> SetForAllAsync(
        KeyValueServer server, List<(ConfigParameter Parameter, string Value)> changes, List<ConfigParameter> shared)
    {
        foreach (var (parameter, value) in changes.Where(change => change.Parameter.IsCommitted(server)))
        {
            if (await parameter.CommitAsync(server, value) is CommandResult.Refused refused)
            {
                return reply => reply.Error(refused.Error);
            }
        }

        if (await server.Shared.ShareAheadAsync(changes.Where(change => shared.Contains(change.Parameter))) is { } problem)
        {
            return reply => reply.Error($"ERR CONFIG SET may have changed only some of the values: {problem}");
        }

        return reply =>
        {
            Apply(server, changes);
            server.Shared.ShareSoon(shared);
            reply.Ok();
        };
    }

    private static void Apply(KeyValueServer server, List<(ConfigParameter Parameter, string Value)> changes)
    {
        foreach (var (parameter, value) in changes.Where(change => change.Parameter.ClusterKey is null))
        {
            parameter.Set(server, value);
            server.Settings.Changed.Add(parameter.Name);
            server.Member.Group.Share(server.Member, parameter.Name, ValueOf(server, parameter.Name));
        }
    }

    /// <summary>Applies what CONFIG SET changed through other key members of this process.</summary>
    public static void CatchUp(KeyValueServer server) => server.Member.Group.CatchUp(server.Member, (name, value) =>
    {
        ConfigTable.Find(name)!.Set(server, value);
        server.Settings.Changed.Add(name);
    });

    private static string ValueOf(KeyValueServer server, string name) =>
        server.Settings.Asked.GetValueOrDefault(name) ?? ConfigTable.Find(name)!.Get(server);

    /// <summary>Persists CONFIG SET changes for the next start, on another thread because it syncs.</summary>
    public static void Rewrite(CommandContext context)
    {
        if (context.Server.Rewritten is not { } file)
        {
            context.Reply.Error("ERR The server is running without a config file"u8);
            return;
        }

        var server = context.Server;
        server.Shared.CatchUp();
        file.Version = server.Shared.Version;
        var values = server.Settings.Changed.Select(name => KeyValuePair.Create(name, ValueOf(server, name))).ToList();
        context.Defer(RewriteAsync(file, values));
    }

    private static async ValueTask<Action<RespWriter>> RewriteAsync(
        RewrittenSettings file, List<KeyValuePair<string, string>> values)
    {
        try
        {
            await Task.Run(() =>
            {
                lock (file)
                {
                    file.Write(values);
                }
            });
            return reply => reply.Ok();
        }
        catch (IOException error)
        {
            return reply => reply.Error($"ERR Rewriting config file: {error.Message}");
        }
    }

    public static void ResetStatistics(CommandContext context)
    {
        context.Server.Statistics.Reset();
        context.Server.Store.ResetStatistics();
        context.Server.Memory.ResetStatistics();
        context.Server.Diagnostics.Traffic.Reset();
        context.Server.Replication.ResetStatistics();
        context.Server.Guard.Log.ResetStatistics();
        context.Server.Scripts.Cache.Evicted = 0;
        context.Reply.Ok();
    }
}
