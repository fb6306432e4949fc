using Trefoil.Consensus;
using Xunit;

namespace Trefoil.Unit.Consensus;

public sealed class SnapshotTransferTests
{
    [Fact]
    public void A_window_slides_and_is_repeated_only_after_a_timeout()
    {
        var config = new RaftConfig { Id = 1, SnapshotChunkBytes = 10, SnapshotWindow = 3 };
        var transfer = new SnapshotTransfer(new(5, 1, Configuration.Of(1, 2), new byte[55]));

        Assert.Equal("0 10 20", After(0));
        Assert.Equal("30", After(10));
        Assert.Equal("", After(10));
        transfer.SentAt = null;
        Assert.Equal("10 20 30", After(10));
        Assert.Equal("40 50.", After(40));
        Assert.Equal("", After(0));
        transfer.SentAt = null;
        Assert.Equal("0 10 20", After(0));

        string After(ulong acknowledged)
        {
            transfer.Acknowledge(acknowledged);
            return string.Join(
                ' ', transfer.Chunks(2, 1, config, TimeSpan.Zero).Select(each => $"{each.Offset}{(each.Done ? "." : "")}"));
        }
    }
}
