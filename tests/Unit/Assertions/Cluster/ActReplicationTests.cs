using System.Net;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Claims;
using Trefoil.Storage.Files;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Two owners that never repair. At first only node 1 has the claim.</summary>
public sealed class ActReplicationTests
{
    [Theory]
    [InlineData("/v1/votes", ""","value":1""", RecordKind.Vote)]
    [InlineData("/v1/lifecycle", ""","state":"Approved" """, RecordKind.Lifecycle)]
    [InlineData("/v1/admin/retract", "", RecordKind.Retraction)]
    internal async Task An_acknowledged_act_has_its_signed_claim_on_a_quorum(string route, string more, RecordKind kind)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1, 2]));
        var id = await StoreOnFirstNodeAsync(cluster);

        await ActAsync(cluster, route, id, more);

        Assert.Equal([RecordKind.Assertion, RecordKind.Signature, kind], KindsOnSecondNode(cluster, id));
    }

    [Fact]
    public async Task A_redaction_does_not_spread_the_claim()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1, 2]));
        var id = await StoreOnFirstNodeAsync(cluster);

        await ActAsync(cluster, "/v1/admin/redact", id);

        Assert.Equal([RecordKind.Redaction], KindsOnSecondNode(cluster, id));
    }

    [Fact]
    public async Task Full_disks_take_the_retraction_of_a_claim_that_they_have()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1, 2]));
        var id = await StoreOnFirstNodeAsync(cluster);
        await ActAsync(cluster, "/v1/votes", id, ""","value":1""");
        var room = new DiskRoom();
        room.Measure(free: 0, reserve: 100);
        cluster.ServiceOf(1).Pump.Room = new(room);
        cluster.ServiceOf(2).Pump.Room = new(room);

        await ActAsync(cluster, "/v1/admin/retract", id);

        Assert.Contains(RecordKind.Retraction, KindsOnSecondNode(cluster, id));
    }

    private static async Task<AssertionId> StoreOnFirstNodeAsync(ServedCluster cluster)
    {
        await using var source = await ServedCluster.StartAsync(new RangeCluster(1, [1]));
        using var client = new ClaimClient([$"http://127.0.0.1:{source.PortOf(1)}"], new() { Key = SigningKey.Generate() });
        var receipt = await client.PutAsync(new("s", "p", "v", 1), TestContext.Current.CancellationToken);
        var id = AssertionId.Read(Convert.FromHexString(receipt.Id));
        using var reader = source.ServiceOf(1).Read();
        await cluster.ServiceOf(1).Pump.PostAsync(reader.RecordsOf(id));
        await cluster.ReplicateAsync();
        return id;
    }

    private static async Task ActAsync(ServedCluster cluster, string route, AssertionId id, string more = "")
    {
        var (status, body) = await cluster.AskAsync(1, route, $$"""{"id":"{{id}}"{{more}}}""");
        Assert.True(status == HttpStatusCode.Created, body);
    }

    private static List<RecordKind> KindsOnSecondNode(ServedCluster cluster, AssertionId id)
    {
        using var reader = cluster.ServiceOf(2).Read();
        return [.. reader.RecordsOf(id).Select(record => record.Key.Kind)];
    }
}
