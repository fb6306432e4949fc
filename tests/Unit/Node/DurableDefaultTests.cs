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

    [Theory]
    [InlineData("everysec")]
    [InlineData("no")]
    public void An_appendfsync_that_lowers_the_default_is_warned_of_unless_the_acknowledgement_is_chosen(string policy)
    {
        var lowered = Start with { AppendFsync = policy };
        NodeConfig[] quiet =
        [
            Start, Start with { AppendFsync = "always" }, new NodeConfig { AppendFsync = policy },
            lowered with { ReplicationAck = "received" }, lowered with { ReplicationAck = "durable" },
        ];

        Assert.StartsWith($"appendfsync = {policy} lowers replication_ack", lowered.DurabilityNote);
        Assert.All(quiet, config => Assert.Null(config.DurabilityNote));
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
