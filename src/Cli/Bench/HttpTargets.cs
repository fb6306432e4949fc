using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;

namespace Trefoil.Cli.Bench;

/// <summary>The URLs over which a run spreads its HTTP clients: <c>--url</c>, or one port of every node.</summary>
internal sealed class HttpTargets(ServerAccess access, Uri? given, TimeProvider time)
{
    private static readonly TimeSpan OtherNodes = TimeSpan.FromSeconds(5);

    /// <summary>The named node must pass <paramref name="probe"/>; other nodes that fail it are skipped.</summary>
    public async Task<CliFailure?> ConnectAsync<T>(
        HttpPort port, List<T> clients, Func<Uri, T> create, Func<T, CancellationToken, Task<CliFailure?>> probe,
        CancellationToken cancellation)
        where T : class, IDisposable
    {
        var (url, failure) = given is null ? await port.FindAsync(access, time, cancellation) : (given, null);
        if (url is null)
        {
            return failure;
        }

        clients.Add(create(url));
        if ((failure = await probe(clients[0], cancellation)) is not null || given is not null)
        {
            return failure;
        }

        await using var calls = new NodeCalls(time, access);
        var others = NodeList.Others(await calls.LookAsync(access.Node, cancellation, "CLUSTER", "NODES"), access.Node);
        using var deadline = new CancellationTokenSource(OtherNodes, time);
        clients.AddRange((await Task.WhenAll(others.Select(async node =>
        {
            T? client = null;
            try
            {
                var (other, _) = await port.FindAsync(access with { NamedNode = node }, time, deadline.Token);
                if (other is not null && await probe(client = create(other), deadline.Token) is null)
                {
                    return client;
                }
            }
            catch (OperationCanceledException)
            {
                // The report shows how many nodes took part.
            }

            client?.Dispose();
            return null;
        }))).OfType<T>());
        return null;
    }
}
