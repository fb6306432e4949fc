using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

public sealed class WaitingTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_condition_is_tested_only_when_the_state_changes()
    {
        await using var members = new Members();
        var all = await members.StartAsync(0..3, Locks.Add);
        await all[0].DoAsync("lock A");
        var tests = 0;

        var free = all[0].Locks().WaitAsync(locks => ++tests > 0 && locks.Holder.Length == 0, Cancellation);
        await (await members.StartAsync(3, Locks.Add)).HolderAsync();

        Assert.Equal((1, false), (await all[0].Locks().ReadAsync(_ => tests, Cancellation), free.IsCompleted));
        await all[1].DoAsync("free");
        await free.WaitAsync(SeededNodes.Deadline, Cancellation);
    }

    [Fact]
    public async Task A_wait_ends_with_its_token_its_exception_or_its_host()
    {
        await using var members = new Members();
        var member = await members.StartAsync(0, Locks.Add, "Voters=1");
        using var cancel = new CancellationTokenSource();
        var cancelled = member.Locks().WaitAsync(_ => false, cancel.Token);
        var stopped = member.Locks().WaitAsync(_ => false, Cancellation);
        var failed = member.Locks().WaitAsync(
            each => each.Holder == "A" ? throw new FormatException() : false, Cancellation);
        await member.HolderAsync();

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await member.DoAsync("lock A");
        await Assert.ThrowsAsync<FormatException>(() => failed);
        await member.StopAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => stopped);
    }
}
