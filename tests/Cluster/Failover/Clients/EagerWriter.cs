using Trefoil.Client;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>A Redis client without any backoff, so that a pause is the server's. It follows MOVED.</summary>
internal static class EagerWriter
{
    /// <summary>For servers that leave it to the client to give up on a frozen primary.</summary>
    public static readonly TimeSpan Impatience = TimeSpan.FromMilliseconds(100);

    public static Pulse Start(string key, Func<Task<int>> locate, TimeSpan timeout)
    {
        var (connection, movedTo) = ((RespConnection?)null, (int?)null);
        return Pulse.Of("a writer", WriteAsync, end: CloseAsync);

        async Task<string?> WriteAsync()
        {
            string? error = null;
            if (connection is null)
            {
                (connection, error) = await RespConnection.ConnectAsync(
                    new HostPort("127.0.0.1", movedTo ?? await locate()), timeout, TimeProvider.System, default);
            }

            try
            {
                error ??= await connection!.SendAsync("INCR", key).WaitAsync(timeout) is { IsError: true } reply
                    ? reply.Text
                    : null;
            }
            catch (TimeoutException)
            {
                error = "timeout";
            }

            movedTo = error?.Split(' ') is ["MOVED", _, var to] && HostPort.TryParse(to, out var next)
                ? next.Port
                : null;
            await (error is null ? ValueTask.CompletedTask : CloseAsync());
            return movedTo is null ? error : await WriteAsync();
        }

        ValueTask CloseAsync()
        {
            (var closing, connection) = (connection, null);
            return closing?.DisposeAsync() ?? ValueTask.CompletedTask;
        }
    }

    /// <summary>Writes to one node of a standalone cluster, from the network of its clients.</summary>
    public static Pulse Start(IFailoverCluster cluster, int node)
    {
        var options = new LoadOptions { ReplyTimeout = TimeSpan.FromSeconds(30) };
        LoadConnection? connection = null;
        return Pulse.Of("a writer", () => Task.FromResult(Write()), end: () =>
        {
            connection?.Dispose();
            return ValueTask.CompletedTask;
        });

        string? Write()
        {
            connection = connection is { IsLost: false }
                ? connection
                : LoadConnection.Open(cluster.At(node), cluster.MakeSocket, options);
            return connection?.Call(["INCR", "pulse"]) is [{ IsError: false }] ? null : "failed";
        }
    }

    /// <summary>One command on a new connection; null if there is no reply in time.</summary>
    public static async Task<RespReply?> AskAsync(int port, params string[] command)
    {
        var limit = TimeSpan.FromSeconds(2);
        var (connection, _) = await RespConnection.ConnectAsync(
            new("127.0.0.1", port), limit, TimeProvider.System, default);
        await using (connection)
        {
            var asking = connection?.SendAsync(command) ?? Task.FromResult<RespReply>(null!);
            await ((Task)asking).WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return asking.IsCompletedSuccessfully ? await asking : null;
        }
    }
}
