using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>The limits that the key members of one process divide among them.</summary>
public sealed class MemberGroupTests
{
    private const int MiB = 1 << 20;

    [Fact]
    public void The_backlog_is_divided_while_a_second_member_runs()
    {
        using var first = Open();
        using (var second = Open())
        {
            second.Server.Member.Join(first.Server.Member.Group);
            first.Server.Tick();
            second.Server.Tick();
            Assert.Equal((MiB / 2, MiB / 2), (first.Log.BacklogLimit, second.Log.BacklogLimit));
        }

        first.Server.Tick();
        Assert.Equal(MiB, first.Log.BacklogLimit);
    }

    [Fact]
    public void The_query_buffers_of_all_members_count_together()
    {
        using var first = Open();
        using var second = Open();
        second.Server.Member.Join(first.Server.Member.Group);

        first.Session.Client.QueryCapacity = 10 * MiB;
        Assert.True(first.Session.Loop.MayHold(10 * MiB));
        second.Session.Client.QueryCapacity = 10 * MiB;
        Assert.False(second.Session.Loop.MayHold(10 * MiB));
    }

    private static Copy Open() =>
        Copy.Open(new MemoryDisk(), backlogBytes: MiB, adjust: options => options with { MemoryRoom = 64 * MiB });
}
