using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Harness;

/// <summary>One command on a new connection, printed as redis-cli prints it to a pipe.</summary>
internal static class RespCall
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    /// <summary>Interop tests use redis-cli itself. As there, a leading <c>-c</c> follows MOVED.</summary>
    public static async Task<string> RunAsync(int port, params string[] command)
    {
        if (InteropAttribute.IsCurrent)
        {
            var result = await Tool.RedisCliAsync(port, command);
            return (result.Output + result.Error).TrimEnd();
        }

        var (follows, node) = (command[0] == "-c", new HostPort("127.0.0.1", port));
        for (var hops = 0; ; hops++)
        {
            var text = await SendAsync(node, follows ? command[1..] : command);
            if (!follows || hops == 5 || text.Split(' ') is not ["MOVED", _, var to] || !HostPort.TryParse(to, out node))
            {
                return text;
            }
        }
    }

    /// <summary>An operator's command, which the node answers itself even in a standalone cluster.</summary>
    public static Task<string> LocalAsync(int port, params string[] command) =>
        SendAsync(new("127.0.0.1", port), command, isLocal: true);

    private static async Task<string> SendAsync(HostPort node, string[] command, bool isLocal = false)
    {
        var (connection, failure) = await RespConnection.ConnectAsync(node, Deadline, TimeProvider.System, default);
        if (connection is null)
        {
            return $"Could not connect to {node}: {failure}";
        }

        await using (connection)
        {
            if (isLocal)
            {
                await connection.SendAsync("TREFOIL.LOCAL").WaitAsync(Deadline);
            }

            return Print(await connection.SendAsync(command).WaitAsync(Deadline)).TrimEnd();
        }
    }

    private static string Print(RespReply reply) =>
        reply.Items is { } items ? string.Join('\n', items.Select(Print)) : reply.Text ?? "";
}
