using System.Net;
using Trefoil.Hosting.Gossip;
using Trefoil.Security;
using Trefoil.Wire.Peer;
using Xunit;

namespace Trefoil.Unit.Drivers;

public sealed class SwimSealTests : IDisposable
{
    private static readonly IPEndPoint From = new(IPAddress.Loopback, 1);
    private readonly PeerCertificates _certificates = new();

    [Theory]
    [InlineData("none", "")]
    [InlineData("none", "s")]
    [InlineData("accept", "")]
    [InlineData("accept", "s")]
    public void Until_TLS_is_dialled_the_bytes_are_those_of_the_first_secret(string kind, string secret) => Assert.Equal(
        new PacketSeal([secret], "test").Seal("ping"u8), Seal(_certificates.Node(kind, secret, "next")).Seal("ping"u8));

    [Theory]
    [InlineData("none", "accept", true)]
    [InlineData("accept", "prefer", true)]
    [InlineData("prefer", "require", true)]
    [InlineData("accept", "require", false)]
    public void Neighbouring_modes_understand_each_other(string older, string newer, bool isOpened)
    {
        var (one, two) = (Seal(_certificates.Node(older)), Seal(_certificates.Node(newer)));

        Assert.Equal("ping"u8.ToArray(), one.Open(two.Seal("ping"u8), From));
        Assert.Equal(isOpened, two.Open(one.Seal("ping"u8), From) is not null);
        Assert.Equal(!isOpened, _certificates.Warned("refused gossip from 127.0.0.1: it is not encrypted"));
    }

    [Fact]
    public void A_replay_another_secret_and_a_wrong_clock_are_refused_with_the_cause()
    {
        var receiver = Seal(_certificates.Node());
        var message = Seal(_certificates.Node()).Seal("ping"u8);
        var late = new PacketCipher(["secret"], "test", new byte[PacketCipher.SessionBytes]).Seal("ping"u8, 1000);

        Assert.NotNull(receiver.Open(message, From));
        Assert.All([message, late, Seal(_certificates.Node("require", "other")).Seal([])], bad => Assert.Null(receiver.Open(bad, From)));
        Assert.All(["replay", "300 s behind this node's clock", "no accepted secret"], cause => Assert.True(_certificates.Warned(cause)));
    }

    public void Dispose() => _certificates.Dispose();

    private static SwimSeal Seal(PeerSecurity security) => new(security, "test", TimeProvider.System);
}
