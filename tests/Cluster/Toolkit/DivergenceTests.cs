using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

/// <summary>Members whose state machines treat a command differently.</summary>
public sealed class DivergenceTests
{
    private static readonly string[] Old = ["Tags:code=old", "Version=1"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task A_member_that_throws_never_serves_its_state_and_recovers_from_a_peer(int voters)
    {
        await using var members = new Members();
        var old = await members.StartAsync(0, Locks.Add, "Tags:code=old", $"Voters={voters}");
        var others = await members.StartAsync(1..voters, Locks.Add, $"Voters={voters}");
        Assert.Equal("A", await old.DoAsync("lock A"));

        Assert.Equal("", await others[0].DoAsync("free"));
        Assert.Equal("B", await others[1].DoAsync("lock B"));

        Assert.Equal("B", await old.HolderAsync());
        await old.LogsAsync("Apply threw on a command that the group accepted");
        await old.LogsAsync("recovered the state from");
        Assert.Equal("", await old.DoAsync("free"));
        await old.StopAsync();
        Assert.Equal("C", await (await members.StartAsync(0, Locks.Add, $"Voters={voters}")).DoAsync("lock C"));
    }

    [Fact]
    public async Task A_member_with_another_result_is_found_and_recovers()
    {
        await using var members = new Members();
        var odd = await members.StartAsync(0, Locks.Add, "Tags:code=ignoring");
        var others = await members.StartAsync(1..3, Locks.Add);
        await Task.WhenAll(others.Append(odd).Select(member => member.DoAsync("lock A")));

        odd.Hooks.Close("apply");
        Assert.Equal("", await others[0].DoAsync("free"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => others[0].DoAsync("nonsense"));
        odd.Hooks.Open();

        await odd.LogsAsync("Apply returned another result");
        Assert.Equal("", await odd.HolderAsync());
    }

    [Theory]
    [InlineData("old", 1, "No peer has a state for it")]
    [InlineData("ancient", 2, "cannot restore a peer's state: unknown format")]
    public async Task A_member_that_cannot_recover_is_unhealthy_until_its_upgrade(string code, int version, string why)
    {
        await using var members = new Members();
        var others = await members.StartAsync(1..3, Locks.Add, "Version=2");
        var old = await members.StartAsync(0, Locks.Add, $"Tags:code={code}", $"Version={version}");
        await old.DoAsync("lock A");
        old.Hooks.Close("apply");
        await others[0].DoAsync("free");
        await others[1].DoAsync("lock B");
        var read = old.HolderAsync();

        old.Hooks.Open();

        Assert.Matches("^Unhealthy: .*Apply threw .*unknown command free", await old.BecomesAsync(why));
        await others[0].StopAsync();
        Assert.Equal("B", await others[1].DoAsync("lock C"));
        await old.StopAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => read);
        var upgraded = await members.StartAsync(0, Locks.Add, "Version=2");
        Assert.Equal("B", await upgraded.HolderAsync());
        await upgraded.BecomesAsync("Healthy");
    }

    [Fact]
    public async Task A_rejected_command_stays_rejected_when_all_members_learn_it()
    {
        await using var members = new Members();
        var all = await members.StartAsync(0..3, Locks.Add, Old);
        await all[0].DoAsync("lock A");
        await Assert.ThrowsAsync<InvalidOperationException>(() => all[1].DoAsync("free"));
        await Task.WhenAll(all.Select(member => member.StopAsync()));

        all = await members.StartAsync(0..3, Locks.Add, "Version=2");

        Assert.Equal(["A", "A", "A"], await all.HoldersAsync());
        Assert.Equal("", await all[2].DoAsync("free"));
    }

    [Fact]
    public async Task A_group_goes_on_with_other_results_but_not_without_an_accepted_command()
    {
        await using var members = new Members();
        var member = await members.StartAsync(0, Locks.Add, "Voters=1");
        await member.DoAsync("lock A");
        await member.DoAsync("free");
        await member.StopAsync();

        member = await members.StartAsync(0, Locks.Add, "Voters=1", "Tags:code=old", "RequestTimeout=00:00:01");
        await member.BecomesAsync("Run the version that applied that command");
        await Assert.ThrowsAsync<TimeoutException>(member.HolderAsync);
        await member.StopAsync();

        member = await members.StartAsync(0, Locks.Add, "Voters=1", "Tags:code=verbose");
        Assert.Equal("held by B", await member.DoAsync("lock B"));
        await member.LogsAsync("The group goes on with the new results");
    }

    [Fact]
    public async Task An_application_learns_when_all_members_have_its_version()
    {
        await using var members = new Members();
        var old = await members.StartAsync(0, Locks.Add, Old);
        var locks = (await members.StartAsync(1..3, Locks.Add, "Version=2"))[0].Locks();
        await locks.WaitAsync(_ => locks.GroupVersion == 1, Cancellation).WaitAsync(SeededNodes.Deadline, Cancellation);
        var upgraded = locks.WaitAsync(_ => locks.GroupVersion == 2, Cancellation);

        await old.StopAsync();
        Assert.Equal(1, await locks.ReadAsync(_ => locks.GroupVersion, Cancellation));
        await members.StartAsync(0, Locks.Add, "Version=2");

        await upgraded.WaitAsync(SeededNodes.Deadline, Cancellation);
    }
}
