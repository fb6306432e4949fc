using System.Text;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Input;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Cli.Keys.Import;

/// <summary>One import: receive, check, load and follow, for all shards of the source at once.</summary>
internal sealed class ImportRun(ImportPlan plan, ServerAccess access, ImportReport report, TimeProvider time)
    : IDisposable
{
    /// <summary>Shorter than the process's grace period after Ctrl-C.</summary>
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan Level = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<SourceShard> _shards = [];
    private readonly List<Snapshot> _snapshots = [];
    private readonly List<Task> _tasks = [];
    private readonly TaskCompletionSource _cutOver = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImportPlan _plan = plan;
    private CliFailure? _failure;
    private volatile Func<string?> _state = () => null;
    private volatile bool _isFollowing;
    private bool _hasWritten;
    private int _keptLibraries;
    private int _loading;
    private volatile string? _doubt;

    private bool HasTarget => !_plan.IsDryRun || access.NamedNode is not null;

    private CancellationToken Stop => _stop.Token;

    /// <summary>An interrupt fails the import while loading, and stops it cleanly while following.</summary>
    public async Task<CliFailure?> RunAsync(
        string path, (HostPort Node, ClusterClientOptions Login)? server, CancellationToken interrupt)
    {
        await using (interrupt.Register(
            () => _ = _isFollowing ? _cutOver.TrySetResult() : Fail(CliFailure.Failed("interrupted."))))
        {
            Start(ShowProgressAsync);
            Start(LimitDrainAsync);
            await GuardAsync(() => WorkAsync(path, server));
            await _stop.CancelAsync();
            await Task.WhenAll(_tasks);
        }

        var remedy = !_hasWritten ? " Nothing was written."
            : _plan.Follows ? " The target is not a whole copy: run FLUSHALL there and import again."
            : " The import is incomplete: run it again with --replace.";
        return _failure is null ? Verdict()
            : _failure.ExitCode == ExitCodes.Usage && !_hasWritten ? _failure
            : _failure with { Message = _failure.Message.TrimEnd('.') + "." + remedy };
    }

    public void Dispose()
    {
        _snapshots.ForEach(snapshot => snapshot.Dispose());
        _shards.ForEach(shard => shard.Dispose());
        _stop.Dispose();
    }

    private CliFailure? Verdict() =>
        _doubt is not null ? CliFailure.Unreachable(
            $"the cut-over is not confirmed: {_doubt}. All that was sent is applied, but writes may be missing. "
            + "Run FLUSHALL on the target, and import again from a primary.")
        : report[Tally.Existing] + _keptLibraries > 0 ? CliFailure.Failed(
            $"{report[Tally.Existing]} keys and {_keptLibraries} libraries exist in the target, and are kept. "
            + "--replace overwrites them.")
        : report[Tally.Refused] > 0 && !_plan.SkipsUnsupported ? CliFailure.Failed(
            $"{report[Tally.Refused]} keys are refused. --skip-unsupported imports the others.")
        : null;

    private async Task WorkAsync(string path, (HostPort Node, ClusterClientOptions Login)? server)
    {
        await using var target = new ImportTarget(access, time);
        await LookAtAsync(target);
        if (server is var (node, login))
        {
            await ReceiveAsync(node, login);
        }
        else
        {
            _snapshots.Add(await OpenAsync(path));
        }

        _state = () => $"checking: {Done()}";
        await AllAsync(_snapshots, snapshot => OnThread(() => snapshot.Check(_plan, report, Stop)));
        report.HasCounts = true;
        var problems = _snapshots.SelectMany(snapshot => snapshot.Databases).Order().Select(_plan.ProblemOf)
            .OfType<string>();
        var problem = problems.FirstOrDefault();
        if (!_plan.IsDryRun && (problem is not null || Verdict() is not null))
        {
            throw new ImportStopped(problem ?? Verdict()!.Message);
        }

        var evictions = _plan.IsDryRun ? null : new EvictionCount(target);
        await (evictions?.TakeAsync(Stop) ?? Task.CompletedTask);
        _hasWritten = !_plan.IsDryRun;
        await LoadLibrariesAsync(target);
        (_state, _loading) = (() => $"loading: {Done()}, {report[Tally.Stored]} keys", _snapshots.Count);
        var loading = AllAsync(_snapshots, LoadAsync);
        await Task.WhenAll(
            loading, evictions is null ? Task.CompletedTask : GuardAsync(() => CountAsync(evictions, loading)));
        Stop.ThrowIfCancellationRequested();
        _ = problem is not null && Fail(CliFailure.Failed(problem));
        if (_isFollowing && _doubt is null)
        {
            report.Tell("all that the source had at the end is in the target"
                + (_shards.Exists(shard => shard.Idle < Level) ? ", but it was still being written to" : ""));
        }
    }

    private async Task LookAtAsync(ImportTarget target)
    {
        if (!HasTarget)
        {
            report.Tell("without --node, the target's databases and keys are not checked");
            return;
        }

        await target.ConnectAsync(Stop);
        var isEmpty = await target.IsEmptyAsync(mustKnow: _plan.Follows, Stop);
        _plan = _plan with { TargetIsSharded = target.IsSharded, TargetWasEmpty = isEmpty };
        if (_plan is { Follows: true, TargetWasEmpty: false })
        {
            throw new ImportStopped(
                "--follow needs a target without keys, because the source's writes would apply to them.");
        }
    }

    private async Task<Snapshot> OpenAsync(string path)
    {
        Stream input;
        try
        {
            input = path == "-" ? Console.OpenStandardInput()
                : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, 0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ImportStopped(CliFailure.Usage(
                $"'{path}' cannot be read: {error.Message} Name an RDB file, or a server as redis://host:port."));
        }

        var head = new byte[2];
        if (input is FileStream { CanSeek: true } file
            && !TextFile.IsGzip(head.AsSpan(0, RandomAccess.Read(file.SafeFileHandle, head, 0))))
        {
            return new(path, file);
        }

        await using (input)
        {
            var (name, copy) = (path == "-" ? "stdin" : path, Spool.CreateFile(_plan.SpoolDirectory));
            try
            {
                await Task.Run(() => TextFile.Unpack(input).CopyToAsync(copy, Stop)).WaitAsync(Stop);
                return new(name, copy);
            }
            catch (IOException error) when (error.InnerException is InvalidDataException)
            {
                await copy.DisposeAsync();
                throw new ImportStopped($"{name} cannot be read: {error.Message}");
            }
        }
    }

    private async Task ReceiveAsync(HostPort node, ClusterClientOptions login)
    {
        using var seed = new SourceCalls(node, login, time);
        foreach (var (primary, slots) in await seed.FindPrimariesAsync(Stop))
        {
            _shards.Add(new(primary, slots, login, _plan, time));
            _snapshots.Add(new($"the snapshot of {primary}", Spool.CreateFile(_plan.SpoolDirectory), _shards[^1]));
        }

        await AllAsync(_shards, shard => shard.CheckSlotsAsync(Stop));
        report.Tell($"asking {string.Join(", ", _shards.Select(shard => shard.Link.Node))} for a snapshot");
        _state = () => $"receiving: {Say.Bytes(_shards.Sum(shard => shard.Link.SnapshotBytes))}";
        await AllAsync(_snapshots, async snapshot =>
        {
            var shard = snapshot.Shard!;
            await shard.Link.ReceiveSnapshotAsync(snapshot.File, _plan.Follows, Stop);
            if (shard.Expiries is null)
            {
                shard.Link.Dispose();
            }
            else
            {
                Start(() => shard.Link.TailAsync(shard.Stream, report, Stop));
            }
        });
        await AllAsync(_shards, shard => shard.CheckSlotsAsync(Stop));
        _shards.FindAll(shard => shard.Expiries is not null).ForEach(shard => Start(() => WatchAsync(shard)));
    }

    private async Task LoadLibrariesAsync(ImportTarget target)
    {
        foreach (var code in _snapshots.SelectMany(snapshot => snapshot.Libraries).Distinct())
        {
            var name = Snapshot.NameOfLibrary(code);
            var lists = HasTarget && !_plan.Replaces && !_plan.Follows
                ? await target.EverywhereAsync(0, new("FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE"), Stop)
                : [];
            if (lists.SelectMany(list => list.Items ?? []).Any(library => library.Items is [.., { Bytes: { } held }]
                && Encoding.Latin1.GetString(held.Span) != code))
            {
                _keptLibraries++;
                report.Tell($"the target has another library named {name}, which is kept");
                continue;
            }

            var load = new SourceWrite("FUNCTION", "LOAD", "REPLACE", code).ToCommand();
            if (!_plan.IsDryRun && (await target.EverywhereAsync(0, load, Stop)).Find(reply => reply.IsError)
                is { } error)
            {
                throw target.Refusal(error, $"the library {Screen.Safe(name)}");
            }

            report.Add(Tally.Libraries);
        }
    }

    private async Task LoadAsync(Snapshot snapshot)
    {
        await using var target = HasTarget ? new ImportTarget(access, time) : null;
        await (target?.ConnectAsync(Stop) ?? Task.CompletedTask);
        var loader = new KeyLoader(target, _plan, report, time, Stop) { Expiries = snapshot.Shard?.Expiries };
        await GuardAsync(async () =>
        {
            await OnThread(() => snapshot.Load(loader, _plan, report, Stop));
            if (snapshot.Shard is { Expiries: not null } shard)
            {
                snapshot.File.SetLength(0);
                await FollowAsync(shard, target!, loader);
            }
        });
        await loader.Sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task FollowAsync(SourceShard shard, ImportTarget target, KeyLoader loader)
    {
        if (Interlocked.Decrement(ref _loading) == 0)
        {
            (_state, _isFollowing) = (Lag, true);
            report.Tell($"loaded {report[Tally.Stored]} keys; following the source's writes");
        }

        using var calls = shard.Connect();
        var recopier = new Recopier(calls, shard, loader, _plan, report, time);
        await OnThread(() => new Follower(shard, calls, target, recopier, _plan, report).Run(Stop));
    }

    /// <summary>Measures the lag, and sets the follower's end offset at the cut-over.</summary>
    private async Task WatchAsync(SourceShard shard)
    {
        while (!_cutOver.Task.IsCompleted)
        {
            if (await shard.SampleAsync(Stop) is { } doubt)
            {
                report.TellOnce($"the lag grows: {doubt}");
            }

            await Task.WhenAny(_cutOver.Task, Task.Delay(2 * SourceShard.Tick, time, Stop));
            Stop.ThrowIfCancellationRequested();
        }

        report.TellOnce("applying the rest");
        var last = await shard.SampleAsync(Stop) is null ? null : await shard.SampleAsync(Stop);
        if (last is not null)
        {
            _doubt = last;
        }

        shard.End = last is null ? shard.Head : shard.Link.Received;
    }

    /// <summary>An eviction fails a copy at its end, and ends following at once.</summary>
    private async Task CountAsync(EvictionCount evictions, Task loading)
    {
        for (var isLast = false; !isLast;)
        {
            isLast = await Task.WhenAny(loading, Task.Delay(Level, time, Stop)) == loading;
            Stop.ThrowIfCancellationRequested();
            report.Add(Tally.Evicted, await evictions.TakeAsync(Stop));
            if (report[Tally.Evicted] > 0 && (isLast || _isFollowing))
            {
                throw new ImportStopped(EvictionCount.Explain(report[Tally.Evicted]));
            }
        }
    }

    private async Task LimitDrainAsync()
    {
        await _cutOver.Task.WaitAsync(Stop);
        await Task.Delay(DrainPatience, time, Stop);
        Fail(CliFailure.Failed($"the rest was not applied in {DrainPatience.TotalSeconds:0} s ({Lag()})."));
    }

    private async Task ShowProgressAsync()
    {
        for (var wasLevel = false; ; await Task.Delay(SourceShard.Tick, time, Stop))
        {
            if (_isFollowing && !wasLevel && (wasLevel = _shards.TrueForAll(shard => shard.Lag < Level)))
            {
                report.Tell("caught up. To cut over, stop the source's clients, then press Ctrl-C");
            }
            else if (_state() is { } state)
            {
                report.Progress(state);
            }
        }
    }

    private string Done() => Say.Percent(
        _snapshots.Sum(snapshot => Math.Min(snapshot.Position, snapshot.File.Length)),
            _snapshots.Sum(snapshot => snapshot.File.Length));

    private string Lag() => FormattableString.Invariant(
        $"following: lag {Say.Bytes(_shards.Sum(shard => Math.Max(0, shard.Head - shard.Link.Applied)))}, ")
        + FormattableString.Invariant(
            $"{_shards.Max(shard => shard.Lag).TotalSeconds:0.0} s; {report[Tally.Commands]} commands, ")
        + FormattableString.Invariant($"the last {_shards.Min(shard => shard.Idle).TotalSeconds:0} s ago");

    private Task OnThread(Action work) =>
        Task.Factory.StartNew(work, Stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task AllAsync<T>(List<T> items, Func<T, Task> work)
    {
        await Task.WhenAll(items.Select(item => GuardAsync(() => work(item))));
        Stop.ThrowIfCancellationRequested();
    }

    /// <summary>Starts a background task that ends with the run.</summary>
    private void Start(Func<Task> work)
    {
        var task = GuardAsync(work);
        lock (_tasks)
        {
            _tasks.Add(task);
        }
    }

    /// <summary>The first failure of any task stops all the others.</summary>
    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (Stop.IsCancellationRequested)
        {
        }
        catch (ImportStopped stopped)
        {
            Fail(stopped.Failure);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Fail(CliFailure.Failed(
                $"a file failed: {error.Message.TrimEnd('.')}. Check the source file and --spool-dir."));
        }
        catch
        {
            await _stop.CancelAsync();
            throw;
        }
    }

    private bool Fail(CliFailure failure)
    {
        if (!Stop.IsCancellationRequested)
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }

        _stop.Cancel();
        return true;
    }
}
