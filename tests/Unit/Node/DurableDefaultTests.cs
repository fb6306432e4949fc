using Trefoil.Node.Configuration;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class DurableDefaultTests
{
    private static readonly NodeConfig Start = NodeConfig.StartDefaults;

    [Fact]
    public void Start_founds_durable_clusters_and_serve_does_not()
    {
        Assert.Equal("durable", Start.ReplicationAck);
        Assert.Equal("durable", (Start with { AppendFsync = "always" }).ReplicationAck);
        Assert.Equal("received", new NodeConfig().ReplicationAck);
        Assert.Equal("received", new NodeConfig { Placement = "auto" }.ReplicationAck);
    }

    [Fact]
    public void Settings_about_durability_keep_their_meaning()
    {
        NodeConfig[] configs =
        [
            Start with { ReplicationAck = "received" }, Start with { AppendFsync = "everysec" },
            Start with { AppendFsync = "no" }, Start with { AppendOnly = false },
            Start with { ReplicationMode = "asynchronous" },
        ];

        Assert.All(configs, config => Assert.Equal(("received", null), (config.ReplicationAck, config.ProblemWith(null))));
    }
}
