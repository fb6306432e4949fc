using System.Net.Sockets;
using Trefoil.Gateway.Keys;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

public sealed class ReplyQueueTests
{
    [Fact]
    public void A_client_that_sends_faster_than_its_node_answers_waits_before_it_has_filled_the_memory()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var replies = new ReplyQueue(
            new(socket), new(long.MaxValue, TimeProvider.System), request => Task.FromResult(request.Reply.ToArray()));
        Request Command(int bytes) => new(replies, slot: 1, isRead: false, new byte[bytes], block: null);
        var (small, large) = (Command(ReplyQueue.MostCommandBytes / 2), Command(2 * ReplyQueue.MostCommandBytes));
        Assert.True(replies.TryAdd(small, [small]));
        Assert.False(replies.TryAdd(large, [large]));

        small.Receive("+OK\r\n"u8);

        Assert.True(replies.TryAdd(large, [large])); // alone it may be as long as any node takes
        Assert.False(replies.TryAdd(small, [small]));
    }
}
