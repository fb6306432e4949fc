using System.Net.Sockets;
using Trefoil.Gateway.Keys;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

public sealed class RelayedRepliesTests
{
    [Fact]
    public void Unsent_replies_of_relayed_clients_count_towards_the_gateways_bound()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var (all, evicted) = (new ClientOutput(long.MaxValue, TimeProvider.System), 0);
        all.Budget.Limit = 500_000;
        var clients = Enumerable.Range(0, 4).Select(_ => new RelayedReplies(new(socket), all, () => evicted++)).ToList();

        clients.ForEach(client => client.Post(new byte[300_000]));

        Assert.Equal(2, evicted); // One fits, and one is spared as the largest.
        clients.ForEach(client => client.CloseAccount());
        Assert.Equal(0, all.Budget.Bytes);
    }
}
