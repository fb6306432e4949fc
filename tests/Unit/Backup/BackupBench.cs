using System.Collections.Concurrent;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Backup;

/// <summary>A cluster and a repository on one clock, with an archiver that a test moves step by step.</summary>
internal sealed class BackupBench
{
    private readonly Dictionary<FakeCluster, (ArchiveBuffer Buffer, SegmentWriter Writer)> _archivers = [];
    private readonly TimeProvider _time;
    private ulong _clusters;

    public BackupBench(TimeProvider? time = null, RepositoryKey? key = null)
    {
        Store = new(time ?? Clock);
        (_time, Machine) = (time ?? Clock, new(time ?? Clock));
        Repository = new(Store, Machine, Said.Enqueue, key);
        Source = NewCluster();
    }

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public SkippingClock Clock { get; } = new();

    /// <summary>The clock of the machine that runs the verbs.</summary>
    public WrongClock Machine { get; }

    public ConcurrentQueue<string> Said { get; } = [];

    public FaultyStore Store { get; }

    public BackupRepository Repository { get; private set; }

    public FakeCluster Source { get; }

    public long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public static async Task<string> FailureAsync(Task run) => (await Assert.ThrowsAsync<BackupFailure>(() => run)).Message;

    /// <summary>Goes on as another process would, which has this key and knows nothing of the repository.</summary>
    public BackupRepository Reopen(RepositoryKey? key)
    {
        _archivers.Clear();
        return Repository = new(Store, Repository.Time, Said.Enqueue, key);
    }

    public FakeCluster NewCluster() => new(_time, ++_clusters, Machine);

    public void Pass(int seconds = 1) => Clock.Advance(TimeSpan.FromSeconds(seconds));

    public async Task<CreateResult> CreateAsync(FakeCluster? cluster = null, CreateOptions? options = null)
    {
        Pass();
        return await CreateRun.RunAsync(Repository, (cluster ?? Source).Backup, options ?? new(), Cancellation);
    }

    /// <summary>A second later, stores one segment. Returns its time.</summary>
    public async Task<long> ArchiveAsync(FakeCluster? cluster = null)
    {
        cluster ??= Source;
        Pass();
        var topology = await cluster.TopologyAsync(Cancellation);
        if (!_archivers.TryGetValue(cluster, out var archiver))
        {
            _archivers[cluster] = archiver =
                await ArchiveRun.ResumeAsync(Repository, cluster.Backup, topology, new(), Cancellation);
        }

        foreach (var model in cluster.Backup.Models)
        {
            await new ChangePoller(Repository, cluster.Backup, model, archiver.Buffer, new()).DrainAsync(Cancellation);
        }

        archiver.Buffer.IsPassive = !cluster.Role.IsActive;
        archiver.Buffer.Seal(isStop: false);
        await archiver.Writer.FlushAsync(Cancellation);
        return Now;
    }

    /// <summary>Makes a cluster a standby that has all of its source's data up to now.</summary>
    public void Follow(FakeCluster standby, FakeCluster source)
    {
        foreach (var (to, from) in standby.Backup.Models.Cast<FakeModel>().Zip(source.Backup.Models.Cast<FakeModel>()))
        {
            from.Data.Except(to.Data).ToList().ForEach(entry => to.Set(entry.Key, entry.Value));
        }

        standby.Role = standby.Role.Become(RoleKind.Standby, source.Topology.ClusterId) with { Applied = new(Now, 0, 0, Now) };
    }

    public async Task PromoteAsync(FakeCluster standby, bool isNoted)
    {
        Pass();
        var notes = new StandbyNotes(Repository, $"{standby.Role.Peer}");
        await (isNoted ? notes.NotePromotionAsync(standby.Id, Now, Cancellation) : Task.CompletedTask);
        standby.Role = standby.Role.Become(RoleKind.Active, standby.Role.Peer);
    }

    public Task SwitchOverAsync(FakeCluster from, FakeCluster to)
    {
        Pass();
        Follow(to, from);
        Follow(from, to);
        return PromoteAsync(to, isNoted: false);
    }

    /// <summary>Writes the key <c>a</c> and archives it. Returns a time at which it has this value.</summary>
    public Task<long> WriteAsync(string value, FakeCluster? cluster = null)
    {
        (cluster ?? Source).Keys.Set("a", value);
        return ArchiveAsync(cluster);
    }

    public Task<RestoreResult> RestoreAsync(FakeCluster target, RestoreOptions? options = null) =>
        RestoreRun.RunAsync(Repository, target.Backup, options ?? new(), Cancellation);

    /// <summary>The key <c>a</c> after a restore into a new cluster.</summary>
    public async Task<string> ValueAtAsync(long? until, string? id = null, FakeCluster? of = null)
    {
        var target = NewCluster();
        await RestoreAsync(target, new() { UntilMs = until, BackupId = id, Cluster = of?.Id });
        return target.Keys.Data["a"];
    }

    /// <summary>The message of a restore that is refused before its first write.</summary>
    public async Task<string> RefusalAsync(RestoreOptions options, FakeCluster? target = null)
    {
        target ??= NewCluster();
        var before = target.Keys.Data.Count;
        var message = await FailureAsync(RestoreAsync(target, options));
        Assert.Equal((null, before), (target.Mark, target.Keys.Data.Count));
        Assert.DoesNotContain("partly", message);
        return message;
    }

    public Task<Listing> ListAsync() => Catalog.ListAsync(Repository, Cancellation);

    public async Task<IReadOnlyList<string>> ProblemsAsync(string? id = null) =>
        (await Verifier.VerifyAsync(Repository, id, null, Cancellation)).Problems;

    public Task<PruneResult> PruneAsync(PruneOptions? options = null) =>
        Pruner.PruneAsync(Repository, options ?? new() { Keep = 1 }, Cancellation);

    public Task<ArchiveHealth> CheckAsync() => CheckAsync(witness: null);

    public async Task<ArchiveHealth> CheckAsync(FakeCluster? witness) => await RepositoryCheck.RunAsync(
        Repository, null, TimeSpan.FromSeconds(30),
        witness is null ? null : await witness.Backup.WitnessAsync(Repository, Cancellation), Cancellation);
}
