using System.Collections.Concurrent;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Xunit;

namespace Trefoil.Unit.Backup;

/// <summary>A cluster and a repository on one clock, with an archiver that a test moves step by step.</summary>
internal sealed class BackupBench
{
    private readonly Dictionary<FakeCluster, (ArchiveBuffer Buffer, SegmentWriter Writer)> _archivers = [];
    private ulong _clusters;

    public BackupBench(TimeProvider? time = null, RepositoryKey? key = null)
    {
        Store = new(time ?? Clock);
        Repository = new(Store, time ?? Clock, Said.Enqueue, key);
        Source = NewCluster();
    }

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public SkippingClock Clock { get; } = new();

    public ConcurrentQueue<string> Said { get; } = [];

    public FaultyStore Store { get; }

    public BackupRepository Repository { get; private set; }

    public FakeCluster Source { get; }

    public long Now => Repository.NowMs;

    public static async Task<string> FailureAsync(Task run) => (await Assert.ThrowsAsync<BackupFailure>(() => run)).Message;

    /// <summary>Goes on as another process would, which has this key and knows nothing of the repository.</summary>
    public BackupRepository Reopen(RepositoryKey? key)
    {
        _archivers.Clear();
        return Repository = new(Store, Repository.Time, Said.Enqueue, key);
    }

    public FakeCluster NewCluster() => new(Repository.Time, ++_clusters);

    public void Pass(int seconds = 1) => Clock.Advance(TimeSpan.FromSeconds(seconds));

    public async Task<CreateResult> CreateAsync(FakeCluster? cluster = null, CreateOptions? options = null)
    {
        Pass();
        return await CreateRun.RunAsync(Repository, (cluster ?? Source).Backup, options ?? new(), Cancellation);
    }

    /// <summary>A second later, stores one segment. Returns its time.</summary>
    public async Task<long> ArchiveAsync(FakeCluster? cluster = null, bool isPassive = false)
    {
        cluster ??= Source;
        Pass();
        if (!_archivers.TryGetValue(cluster, out var archiver))
        {
            var buffer = new ArchiveBuffer(cluster.Id, 0, []);
            _archivers[cluster] = archiver = (buffer, new(Repository, buffer, new(), null, null));
        }

        foreach (var model in cluster.Backup.Models)
        {
            await new ChangePoller(Repository, model, archiver.Buffer, new()).DrainAsync(Cancellation);
        }

        archiver.Buffer.IsPassive = isPassive;
        archiver.Buffer.Seal(isStop: false);
        await archiver.Writer.FlushAsync(Cancellation);
        return Now;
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
    public async Task<string> ValueAtAsync(long? until, string? id = null)
    {
        var target = NewCluster();
        await RestoreAsync(target, new() { UntilMs = until, BackupId = id });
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

    public Task<ArchiveHealth> CheckAsync() =>
        Catalog.CheckArchiveAsync(Repository, TimeSpan.FromSeconds(30), Cancellation);
}
