using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Hosting;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

public sealed class MembershipTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_watcher_sees_members_join_change_their_tags_and_leave()
    {
        await using var members = new Members();
        var first = await members.StartAsync(0, raft: null, "ProbeInterval=00:00:10");
        await using var changes = first.Get<ICluster>().WatchAsync(Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.Equal($"Joined {members.Ports[0]} True ", await NextAsync());
        Assert.Equal("Degraded: no other member is reachable", await first.HealthAsync());

        var second = await members.StartAsync(1, raft: null, "ProbeInterval=00:00:10", "Tags:role=wéb");
        Assert.Equal($"Joined {members.Ports[1]} False [role, wéb]", await NextAsync());
        Assert.Equal("Healthy: 2 members", await first.HealthAsync());

        second.Configuration["Tags:role"] = "batch";
        second.Configuration.Reload();
        Assert.Equal($"Updated {members.Ports[1]} False [role, batch]", await NextAsync());
        Assert.Equal("batch", second.Get<ICluster>().Members.Single(member => member.IsSelf).Tags["role"]);

        await second.StopAsync();
        Assert.Equal($"Left {members.Ports[1]} False [role, batch]", await NextAsync());
        await first.StopAsync();
        Assert.False(await changes.MoveNextAsync());

        async Task<string> NextAsync()
        {
            Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(SeededNodes.Deadline, Cancellation));
            var (kind, member) = changes.Current;
            return $"{kind} {member.Port} {member.IsSelf} {string.Join(' ', member.Tags)}";
        }
    }

    [Theory]
    [InlineData("Bind=0.0.0.0", "without authentication. Set Secret or CertsDir")]
    [InlineData("Bind=0.0.0.0 Secret=s", "Set Announce")]
    [InlineData("Bind=localhost", "Bind must be an IP address")]
    [InlineData("Port=65535", "Port must be 1 to 65534")]
    [InlineData("Seeds=a:1;b:2", "Seeds must be host[:port]")]
    [InlineData("Seeds=a:0", "Seeds must be host[:port]")]
    [InlineData("Name=é", "Name must be")]
    [InlineData("ProbeInterval=500", "written as 00:00:01.5")]
    [InlineData("Voters=2", "Voters must be 1, 3, 5 or 7")]
    [InlineData("Version=-1", "Version must be 0 or more")]
    [InlineData("Version=1", "call AddRaft")]
    [InlineData("HandOverTimeout=20", "written as 00:00:01.5")]
    [InlineData("DataDir=x", "call AddRaft")]
    [InlineData("Tags:big=...", "Tags take 609 bytes")]
    public async Task A_wrong_setting_stops_the_start_and_names_the_remedy(string settings, string message)
    {
        await using var members = new Members();

        var error = await Assert.ThrowsAsync<OptionsValidationException>(
            () => members.StartAsync(0, raft: null, settings.Replace("...", new string('x', 601)).Split(' ')));

        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_setting_a_missing_directory_and_a_second_state_machine_are_refused()
    {
        await using var members = new Members();

        var unknown = await Assert.ThrowsAsync<InvalidOperationException>(() => members.StartAsync(0, null, "Seed=a"));
        var missing = await Assert.ThrowsAsync<OptionsValidationException>(
            () => members.StartAsync(0, Journal.Add, "DataDir="));

        Assert.Contains("'Seed'", unknown.Message, StringComparison.Ordinal);
        Assert.Contains("Raft needs DataDir", missing.Message, StringComparison.Ordinal);
        Assert.Throws<InvalidOperationException>(
            () => new ServiceCollection().AddTrefoilCluster(_ => { }).AddRaft<Journal>().AddRaft<Journal>());
    }

    [Theory]
    [InlineData("Secret=right", "Secret=wrong", "refused gossip from 127.0.0.1")]
    [InlineData("Name=one", "Name=other", "is in the cluster 'one'")]
    [InlineData("CertsDir=", "Secret=plain", "it is not encrypted")]
    public async Task Those_who_share_the_credentials_replicate_and_others_stay_outside(
        string right, string wrong, string warning)
    {
        await using var members = new Members();
        if (right == "CertsDir=")
        {
            (await Tool.QuickVerbAsync("cert", "init", "127.0.0.1", "--dir", $"{members.Folder}/certs")).Ok();
            right += $"{members.Folder}/certs/127.0.0.1";
        }

        var inside = await Task.WhenAll(Enumerable.Range(0, 3).Select(i => members.StartAsync(i, Journal.Add, right)));
        var outsider = await members.StartAsync(3, Journal.Add, wrong);

        Assert.Equal("a", await inside[0].AppendAsync('a'));
        Assert.Equal("a", await inside[2].ReadAsync());
        await (wrong == "Name=other" ? outsider : inside[0]).LogsAsync(warning);
        Assert.DoesNotContain(inside[0].Get<ICluster>().Members, member => member.Port == members.Ports[3]);
        Assert.StartsWith("Unhealthy: this node is in no group yet, and sees 0 others", await outsider.HealthAsync());
    }
}
