using System.Globalization;
using System.Net;
using Trefoil.Client;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>The SENTINEL command, shared by all connections.</summary>
internal sealed class SentinelCommand(KeyValueServer server, string name, ConnectionPool links)
{
    private const string Subcommands =
        "GET-MASTER-ADDR-BY-NAME, MASTER, MASTERS, REPLICAS, SENTINELS, FAILOVER, CKQUORUM and MYID";

    /// <summary>How long discovery waits for an election to end: less than clients wait for a sentinel.</summary>
    private static readonly TimeSpan ElectionWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FailoverWait = TimeSpan.FromSeconds(15);

    public string Name => name;

    public SentinelView? View => SentinelView.Of(server.Member, name);

    public async ValueTask RunAsync(string[] words, User user, IPAddress? from, RespWriter reply)
    {
        var verb = words.Length > 1 ? words[1].ToLowerInvariant() : "";
        var count = verb switch
        {
            "help" or "myid" or "masters" or "primaries" => 2,
            "get-master-addr-by-name" or "get-primary-addr-by-name" or "master" or "primary" or "replicas" or "slaves"
                or "sentinels" or "failover" or "ckquorum" => 3,
            _ => 0,
        };
        if (count != words.Length)
        {
            reply.Error(count > 0 ? $"ERR wrong number of arguments for 'sentinel|{verb}' command"
                : $"ERR unknown SENTINEL subcommand. Trefoil needs no monitoring to be configured, and has {Subcommands}");
        }
        else if (verb == "help")
        {
            reply.Array(1);
            reply.Simple($"The subcommands are {Subcommands}.");
        }
        else if (verb == "myid")
        {
            reply.Bulk(NodeRecord.RespIdOf(server.Cluster.Self));
        }
        else if (await SettledViewAsync() is not { } view)
        {
            reply.Error(server.Primary.IsStandalone ? "LOADING The cluster has not formed yet"
                : "ERR Sentinel serves only a standalone cluster. Use a Redis Cluster client, or the gateway");
        }
        else if (count == 3 && words[2] != name)
        {
            RefuseName(verb, reply);
        }
        else if (verb == "failover")
        {
            await FailOverAsync(view, user, from, reply);
        }
        else
        {
            Describe(verb, view, reply);
        }
    }

    private static void RefuseName(string verb, RespWriter reply)
    {
        if (verb.StartsWith("get-", StringComparison.Ordinal))
        {
            reply.NullArray();
        }
        else
        {
            reply.Error("ERR No such master with that name");
        }
    }

    private static void WriteAll(RespWriter reply, IReadOnlyList<(string Name, object Value)[]> instances)
    {
        reply.Array(instances.Count);
        foreach (var fields in instances)
        {
            Write(reply, fields);
        }
    }

    private static void Write(RespWriter reply, (string Name, object Value)[] fields)
    {
        reply.Map(fields.Length);
        foreach (var (field, value) in fields)
        {
            reply.Bulk(field);
            reply.Bulk(Convert.ToString(value, CultureInfo.InvariantCulture)!);
        }
    }

    private void Describe(string verb, SentinelView view, RespWriter reply)
    {
        switch (verb)
        {
            case "masters" or "primaries":
                WriteAll(reply, [view.PrimaryFields()]);
                break;
            case "master" or "primary":
                Write(reply, view.PrimaryFields());
                break;
            case "replicas" or "slaves":
                WriteAll(reply, [.. view.Replicas.Select(view.ReplicaFields)]);
                break;
            case "sentinels":
                WriteAll(reply, [.. view.OtherSentinels.Select(view.SentinelFields)]);
                break;
            case "ckquorum" when server.Cluster.HasMajority:
                reply.Simple("OK A majority of the voters is reachable, so a failover can be decided");
                break;
            case "ckquorum":
                reply.Error("NOQUORUM This node cannot reach a majority of the voters");
                break;
            default:
                reply.Array(2);
                reply.Bulk(view.PrimaryAddress.Host);
                reply.BulkInteger(view.PrimaryAddress.Port);
                break;
        }
    }

    /// <summary>
    /// A client that is told the old primary would back off, and lose more time than the election takes.
    /// </summary>
    private async ValueTask<SentinelView?> SettledViewAsync()
    {
        var began = server.Time.GetTimestamp();
        while (server.Primary.Changed is var changed && View is { IsElecting: true }
            && server.Time.GetElapsedTime(began) < ElectionWait)
        {
            await changed;
        }

        return View;
    }

    /// <summary>Has the best replica run CLUSTER FAILOVER, for a user who may run that.</summary>
    private async ValueTask FailOverAsync(SentinelView view, User user, IPAddress? from, RespWriter reply)
    {
        var audit = server.Guard.Access.Audit;
        var spec = CommandTable.Find(server.Table.Find("cluster"u8)!, "failover"u8)!;
        if (!Permissions.Of(user).Sets.Any(set => set.MayRun(spec)))
        {
            audit.Refused(user.Name, from, "sentinel|failover", "no permission for the command");
            reply.Error($"NOPERM User {user.Name} has no permissions to run the '{spec.Name}' command");
            return;
        }

        audit.Admin(user.Name, from, "sentinel|failover");
        var error = view.IsElecting ? "INPROG Failover already in progress"
            : view.Successor is not { } successor ? "NOGOODSLAVE No suitable replica to promote"
            : successor.Id != server.Cluster.Self ? await AskAsync(successor)
            : (await server.Cluster.HandOverAsync(CancellationToken.None) as CommandResult.Refused)?.Error;
        if (error is null)
        {
            reply.Ok();
        }
        else
        {
            reply.Error(error);
        }
    }

    private async Task<string?> AskAsync(NodeRecord successor)
    {
        var address = new HostPort(successor.Endpoints.Host, successor.Endpoints.RespPort);
        using var deadline = new CancellationTokenSource(FailoverWait, server.Time);
        try
        {
            var (connection, failure) = await links.ShareAsync(address).WaitAsync(deadline.Token);
            return connection is null ? $"ERR cannot reach the replica at {address}: {failure}"
                : await connection.SendAsync(new RespCommand("CLUSTER", "FAILOVER"), deadline.Token)
                    is { IsError: true } refusal ? refusal.Text
                : null;
        }
        catch (OperationCanceledException)
        {
            return $"ERR the replica at {address} did not answer in time; the failover may still happen";
        }
    }
}
