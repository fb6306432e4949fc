using System.Security.Cryptography;

namespace Trefoil.Backup.Repository;

/// <summary>Keeps a prune and the other users of a repository apart.</summary>
/// <remarks>
/// A lease is an empty object, <c>locks/KIND-HOLDER-EXPIRY</c>, so a full disk can still be pruned. Each side creates
/// its own before it lists the others, so at least one sees the other. A prune then gives up, and the others wait.
/// </remarks>
internal sealed class Lease : IAsyncDisposable
{
    public const string Prune = "prune";

    private const long TermMs = 120_000;

    /// <summary>The holder gives up this long before the expiry, for differences between clocks.</summary>
    private const long MarginMs = 30_000;

    private static readonly TimeSpan Renewal = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ReleasePatience = TimeSpan.FromSeconds(10);

    private readonly BackupRepository _repository;
    private readonly string _prefix;
    private readonly List<string> _names = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _renewing = Task.CompletedTask;
    private long _heldUntilMs;

    private Lease(BackupRepository repository, string kind) =>
        (_repository, _prefix) =
            (repository, $"{Layout.Locks}{kind}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}-");

    /// <summary>How much longer it is certain to be held. Once that has run out, it stays so.</summary>
    public TimeSpan Remaining => TimeSpan.FromMilliseconds(Volatile.Read(ref _heldUntilMs) - _repository.NowMs);

    public bool IsHeld => Remaining > TimeSpan.Zero;

    /// <param name="repository">Where the lease is kept.</param>
    /// <param name="kind"><see cref="Prune"/>, or one word for what is done.</param>
    /// <param name="cancellation">Ends the wait for a prune.</param>
    public static Task<Lease> TakeAsync(BackupRepository repository, string kind, CancellationToken cancellation) =>
        TakeAsync(repository, kind, isNeeded: true, cancellation);

    /// <summary>For a reader, which goes on without a lease if the repository is read-only.</summary>
    public static Task<Lease> TryTakeAsync(BackupRepository repository, string kind, CancellationToken cancellation) =>
        TakeAsync(repository, kind, isNeeded: false, cancellation);

    /// <summary>The leases of a repository, also those that have expired.</summary>
    public static async Task<List<(string Name, string Kind, long ExpiryMs)>> ListAsync(
        BackupRepository repository, CancellationToken cancellation)
    {
        List<(string, string, long)> leases = [];
        foreach (var stored in await repository.ListAsync(Layout.Locks, cancellation))
        {
            if (stored.Name != Layout.Fence
                && stored.Name[Layout.Locks.Length..].Split('-') is [var kind, _, var last]
                && Layout.Number(last) is { } expiry)
            {
                leases.Add((stored.Name, kind, expiry));
            }
        }

        return leases;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        using var patience = new CancellationTokenSource(ReleasePatience, _repository.Time);
        await DeleteAsync(keep: 0, patience.Token);
    }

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
        var expiry = NextName();
        try
        {
            await (isNeeded ? _repository.CreateAsync(_names[^1], default, cancellation)
                : _repository.Store.CreateAsync(_names[^1], default, cancellation));
        }
        catch (BackupFailure) when (!isNeeded)
        {
            return;
        }

        _heldUntilMs = expiry - MarginMs;
        _renewing = RenewAsync(_stop.Token);
    }

    private async Task YieldAsync(bool isPrune, CancellationToken cancellation)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var now = _repository.NowMs;
            var (name, kind, expiry) = (await ListAsync(_repository, cancellation))
                .Where(other => other.ExpiryMs > now && (isPrune || other.Kind == Prune))
                .Where(other => !other.Name.StartsWith(_prefix, StringComparison.Ordinal))
                .OrderBy(other => other.ExpiryMs).LastOrDefault();
            if (name is null)
            {
                return;
            }

            var busy = $"A {kind} is running in {_repository.Store.Location}. "
                + $"If it was killed, its lease ends at {UnixTime.Text(expiry)}.";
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
    }

    private long NextName()
    {
        var expiry = _repository.NowMs + TermMs;
        _names.Add($"{_prefix}{expiry}");
        return expiry;
    }

    private async Task RenewAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(Renewal, _repository.Time, stop);
            try
            {
                var expiry = NextName();
                await _repository.Store.CreateAsync(_names[^1], default, stop);
                Volatile.Write(ref _heldUntilMs, IsHeld ? expiry - MarginMs : 0);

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
}
