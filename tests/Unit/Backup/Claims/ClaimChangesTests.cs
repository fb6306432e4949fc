using Trefoil.Backup;
using Trefoil.Backup.Claims;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Unit.Backup.Claims.ClaimSamples;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Backup.Claims;

public sealed class ClaimChangesTests : IDisposable
{
    private readonly ClaimRepository _repository = new();

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task A_record_is_archived_once_and_again_for_a_repeated_cursor()
    {
        await using var nodes = await ClaimNodes.StartAsync(3, [1, 2, 3]);
        await nodes.PutAsync([1, 2, 3], Claim(100));
        await _repository.ArchiveAsync(nodes.Backup);
        var start = _repository.Cursor;
        await nodes.PutAsync([1, 2], Many(50));
        await _repository.ArchiveAsync(nodes.Backup);
        await nodes.PutAsync([3], Many(50));
        await _repository.ArchiveAsync(nodes.Backup);
        Assert.Equal(Many(50), _repository.Archived);

        _repository.Cursor = start;
        await _repository.ArchiveAsync(nodes.Backup);
        Assert.Equal([.. Many(50), .. Many(50)], _repository.Archived);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copied_store_is_archived_only_if_its_source_cannot_be(bool isSourceLost)
    {
        await using var nodes = await ClaimNodes.StartAsync(3, [1, 2, 3]);
        nodes.Ranges.Cluster.Do(id => new TopologyCommand.SetSetting(id, FeatureLevel.Key, $"{FeatureLevel.Newest}"));
        var copied = Many(300);
        await _repository.ArchiveAsync(nodes.Backup);
        await nodes.PutAsync([1], copied[..299]);
        await _repository.ArchiveAsync(nodes.Backup);
        await _repository.ArchiveAsync(nodes.Backup);
        await nodes.PutAsync([1], copied[299]);
        await nodes.ResetAsync(3, new(new(1, 0, Member(1)), Lsn: 300));
        await nodes.PutAsync([3], [.. copied, Claim(1000)]);
        nodes.Dead.UnionWith(isSourceLost ? [1] : []);

        await _repository.ArchiveAsync(nodes.Backup);

        Assert.Equal([.. copied, Claim(1000)], _repository.Archived.Distinct());
        Assert.InRange(_repository.Archived.Count(), 301, isSourceLost ? 600 : 320);
    }

    [Fact]
    public async Task The_time_advances_with_one_node_dead_and_what_only_that_node_had_comes_later()
    {
        await using var nodes = await ClaimNodes.StartAsync(3, [1, 2, 3]);
        await _repository.ArchiveAsync(nodes.Backup);
        await nodes.PutAsync([1], Claim(1));
        await nodes.PutAsync([1, 2], Claim(2));
        nodes.Dead.Add(1);
        var before = NowMs;
        Assert.InRange(await _repository.ArchiveAsync(nodes.Backup), before - 1, NowMs);
        Assert.Equal([Claim(2)], _repository.Archived);

        nodes[3].Hints.Add((Member(2), 5000));
        Assert.Equal(4999, await _repository.ArchiveAsync(nodes.Backup));

        nodes.Dead.Add(2);
        await nodes.PutAsync([3], Claim(3));
        Assert.Equal(0, await _repository.ArchiveAsync(nodes.Backup));
        Assert.True((await Assert.ThrowsAsync<BackupFailure>(() => _repository.ArchiveAsync(nodes.Backup))).IsTransient);

        nodes.Dead.Clear();
        await _repository.ArchiveAsync(new ClaimBackup(nodes, TimeProvider.System));
        Assert.Equal([Claim(2), Claim(3), Claim(1)], _repository.Archived.Distinct());
    }

    [Fact]
    public async Task A_changed_record_keeps_the_position_valid_and_a_new_store_does_not()
    {
        await using var nodes = await ClaimNodes.StartAsync(1);
        await nodes.PutAsync([1], Claim(0), Vote(Claim(0), 1));
        await _repository.ArchiveAsync(nodes.Backup);
        await nodes.PutAsync([1], Vote(Claim(0), 1, ms: 3000));
        await _repository.ArchiveAsync(nodes.Backup);
        Assert.Equal([Vote(Claim(0), 1, ms: 3000)], _repository.Archived);

        await nodes.ResetAsync(1);
        await nodes.PutAsync([1], [.. Many(10), Vote(Claim(0), 1)]);
        await _repository.ArchiveAsync(nodes.Backup);
        Assert.Equal([.. Many(10), Vote(Claim(0), 1)], _repository.Archived.Skip(1));
    }

    [Fact]
    public async Task A_record_dated_ahead_counts_from_when_it_was_read()
    {
        await using var nodes = await ClaimNodes.StartAsync(1);
        await _repository.ArchiveAsync(nodes.Backup);
        await nodes.PutAsync([1], Claim(1, NowMs + 300_000));

        await _repository.ArchiveAsync(nodes.Backup);

        Assert.InRange(ClaimBackup.Decode(Assert.Single(_repository.Changes)).AcceptedMs, 1, NowMs);
    }
}
