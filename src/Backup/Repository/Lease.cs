using System.Security.Cryptography;

namespace Trefoil.Backup.Repository;

/// <summary>Keeps a prune and the other users of a repository apart.</summary>
/// <remarks>
/// A lease is an empty object, <c>locks/KIND-HOLDER-EXPIRY</c>, so a full disk can still be pruned. Each side creates
/// its own before it lists the others, so at least one sees the other. A prune then gives up, and the others wait.
/// A lease ends two minutes after the time that the store gave its object. Only releases up to 0.5 read the expiry.
/// </remarks>
internal sealed class Lease : IAsyncDisposable
{
    public const string Prune = "prune";

    private static readonly TimeSpan Term = TimeSpan.FromMinutes(2);

    /// <summary>The holder gives up this long before the end, for requests that are under way.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Renewal = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ReleasePatience = TimeSpan.FromSeconds(10);

    private readonly BackupRepository _repository;
    private readonly string _prefix;
    private readonly List<string> _names = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _renewing = Task.CompletedTask;
    private volatile Stamp? _renewed;

    private Lease(BackupRepository repository, string kind) =>
        (_repository, _prefix) =
            (repository, $"{Layout.Locks}{kind}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}-");

    /// <summary>How much longer it is certain to be held. Once that has run out, it stays so.</summary>
    public TimeSpan Remaining => _renewed is { } renewed ? Term - Margin - renewed.Age : TimeSpan.Zero;

    public bool IsHeld => Remaining > TimeSpan.Zero;

    /// <param name="repository">Where the lease is kept.</param>
    /// <param name="kind"><see cref="Prune"/>, or one word for what is done.</param>
    /// <param name="cancellation">Ends the wait for a prune.</param>
    public static Task<Lease> TakeAsync(BackupRepository repository, string kind, CancellationToken cancellation) =>
        TakeAsync(repository, kind, isNeeded: true, cancellation);

    /// <summary>For a reader, which goes on without a lease if the repository is read-only.</summary>
    public static Task<Lease> TryTakeAsync(BackupRepository repository, string kind, CancellationToken cancellation) =>
        TakeAsync(repository, kind, isNeeded: false, cancellation);

    /// <summary>The leases of a repository that fit, also those that have ended, with the time that each has
    /// left.</summary>
    public static async Task<List<(string Name, TimeSpan Left)>> ListAsync(
        BackupRepository repository, Func<string, bool> fits, CancellationToken cancellation)
    {
        var leases = (await repository.ListAsync(Layout.Locks, cancellation))
            .FindAll(stored => KindOf(stored.Name) is not null && fits(stored.Name));
        var now = leases.Count == 0 ? default : await repository.StoreTimeAsync(cancellation);
        return leases.ConvertAll(stored => (stored.Name, stored.Modified + Term - now));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        using var patience = new CancellationTokenSource(ReleasePatience, _repository.Time);
        await DeleteAsync(keep: 0, patience.Token);
    }

    private static string? KindOf(string name) =>
        name != Layout.Fence && name[Layout.Locks.Length..].Split('-') is [var kind, _, var last]
        && Layout.Number(last) is not null ? kind : null;

    private static async Task<Lease> TakeAsync(
        BackupRepository repository, string kind, bool isNeeded, CancellationToken cancellation)
    {
        var lease = new Lease(repository, kind);
        try
        {
            await lease.BeginAsync(isNeeded, cancellation);
            await lease.YieldAsync(kind == Prune, cancellation);
            return lease;
        }
        catch
        {
            await lease.DisposeAsync();
            throw;
        }
    }

    private async Task BeginAsync(bool isNeeded, CancellationToken cancellation)
    {
        var stamp = NextName();
        try
        {
            await (isNeeded ? _repository.CreateAsync(_names[^1], default, cancellation)
                : _repository.Store.CreateAsync(_names[^1], default, cancellation));
        }
        catch (BackupFailure) when (!isNeeded)
        {
            return;
        }

        _renewed = stamp;
        _renewing = RenewAsync(_stop.Token);
    }

    private async Task YieldAsync(bool isPrune, CancellationToken cancellation)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var others = await ListAsync(_repository, Conflicts, cancellation);
            var (name, left) = others.OrderBy(other => other.Left).LastOrDefault();
            if (left <= TimeSpan.Zero)
            {
                return;
            }

            var busy = $"A {KindOf(name)} is running in {_repository.Location}. "
                + $"If it was killed, its lease ends in {Math.Ceiling(left.TotalSeconds):0} s.";
            if (isPrune)
            {
                throw new BackupFailure($"{busy} Nothing was removed; prune again later.") { IsTransient = true };
            }

            if (isFirst)
            {
                _repository.Say($"{busy} Waiting for it.");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), _repository.Time, cancellation);
        }

        bool Conflicts(string name) =>
            (isPrune || KindOf(name) == Prune) && !name.StartsWith(_prefix, StringComparison.Ordinal);
    }

    private Stamp NextName()
    {
        _names.Add($"{_prefix}{(_repository.Time.GetUtcNow() + Term).ToUnixTimeMilliseconds()}");
        return new(_repository.Time);
    }

    private async Task RenewAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(Renewal, _repository.Time, stop);
            try
            {
                var stamp = NextName();
                await _repository.Store.CreateAsync(_names[^1], default, stop);
                _renewed = IsHeld ? stamp : null;

                // The one before stays, since a listing that is under way may miss the new one.
                await DeleteAsync(keep: 2, stop);
            }
            catch (BackupFailure)
            {
                _names.RemoveAt(_names.Count - 1);
            }
        }
    }

    private async Task DeleteAsync(int keep, CancellationToken cancellation)
    {
        try
        {
            for (; _names.Count > keep; _names.RemoveAt(0))
            {
                await _repository.Store.DeleteAsync(_names[0], cancellation);
            }
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            // It expires, and a prune removes it.
        }
    }

    /// <summary>A moment on this machine. Only the wall clock counts the time for which the machine sleeps.</summary>
    private sealed class Stamp(TimeProvider time)
    {
        private readonly long _timestamp = time.GetTimestamp();
        private readonly DateTimeOffset _wall = time.GetUtcNow();

        public TimeSpan Age => new[] { time.GetElapsedTime(_timestamp), time.GetUtcNow() - _wall }.Max();
    }
}
