using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Hosting;

public sealed class RefusedPeerTests
{
    private const ulong Other = 7;
    private const string Remedy =
        "old:1 has Trefoil.Hosting 0.3.0. Stop all processes, and start them with this release";

    private static readonly HostPort Address = new("old", 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_peer_of_release_0_3_0_is_not_followed_and_the_remedy_is_logged_once(bool isOld)
    {
        var (store, start) = MachineStore.Open(new MemoryDisk(), "test", new Prng(1));
        using var files = store;
        var node = new MachineNode(new(), start, new("new", 1), new Prng(2));
        var gossip = new MachineInput.Peers([(Other, Address, !isOld)]);
        var raft = new MachineMessage.Raft(
            new RaftMessage.VoteReply(Other, start.Identity.Node.Low, 1, false, default));
        List<MachineEffect> effects = [];

        node.Handle(TimeSpan.Zero, gossip, effects);
        node.Handle(TimeSpan.Zero, gossip, effects);
        node.Handle(TimeSpan.Zero, new MachineInput.Peer(Other, new(1, 1), Address, raft), effects);

        Assert.Equal(isOld, node.Identity.Group.IsNone);
        Assert.Equal(isOld, node.Status().Problem == Remedy);
        Assert.Equal(isOld ? 1 : 0, effects.Count(effect => effect is MachineEffect.Note { Text: Remedy }));
    }
}
