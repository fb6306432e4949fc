using Trefoil.Backup.Keys;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Settings;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>One cluster of a pair, and the repository of its own archive.</summary>
internal sealed record SwitchSide(BackupCluster Cluster, BackupRepository Repository);

/// <param name="Active">The cluster that is active now.</param>
/// <param name="Pause">How long no cluster took writes; null if an earlier run has sealed the source.</param>
internal sealed record SwitchoverResult(ClusterId Active, TimeSpan? Pause);

/// <summary>Exchanges the roles of an active cluster and its standby without loss, by
/// <see cref="SwitchoverRules"/>.</summary>
internal sealed class SwitchoverRun(SwitchSide from, SwitchSide to)
{
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan UnsealPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly RoleClient _from = new(from.Cluster.Link, from.Repository.Time);
    private readonly RoleClient _to = new(to.Cluster.Link, from.Repository.Time);
    private readonly SealedSource _source = new(from.Cluster, from.Repository.Time);
    private readonly OwnArchive _archive = new(to.Repository, to.Cluster);
    private long? _sealedAt;

    /// <summary>If the hand-over takes longer, the source becomes active again.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(30);

    private TimeProvider Time => from.Repository.Time;

    public async Task<SwitchoverResult> RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var (source, standby) = (await _from.ViewAsync(cancellation), await _to.ViewAsync(cancellation));
            switch (SwitchoverRules.Next(source.Id, source.Role, standby.Id, standby.Role))
            {
                case SwitchStep.Seal:
                    await SealAsync(source, standby, cancellation);
                    break;
                case SwitchStep.HandOver:
                    await HandOverOrUnsealAsync(source, standby, cancellation);
                    break;
                case SwitchStep.Activate:
                    await ActivateAsync(source, standby, cancellation);
                    break;
                case SwitchStep.Done:
                    return new(standby.Id, _sealedAt is { } at ? Time.GetElapsedTime(at) : null);
                case SwitchStep.Reversed:
                    throw new BackupFailure(
                        "The opposite switchover is unfinished. Run it again, with --node and --active exchanged.");
                default:
                    throw new BackupFailure(
                        "--node must be a standby of the cluster of --active. "
                        + $"The first is {Describe(standby)}, and the second {Describe(source)}. Nothing was changed.");
            }
        }
    }

    private static string Describe(RoleView view) => view.Role.Kind switch
    {
        RoleKind.Active => $"the active cluster {view.Id}",
        RoleKind.Sealed => $"the cluster {view.Id}, sealed for {view.Role.Peer}",
        RoleKind.Copying => $"the cluster {view.Id}, which is still copying {view.Role.Peer}",
        _ => $"the cluster {view.Id}, a standby of {view.Role.Peer}",
    };

    /// <summary>All that can take long, or can be known to fail, comes before the seal.</summary>
    private async Task SealAsync(RoleView source, RoleView standby, CancellationToken cancellation)
    {
        if (!source.Topology.IsStandalone() || source.Topology.ShardingRequest() > 0)
        {
            throw new BackupFailure("The active cluster is sharded, so it cannot become a standby. Nothing was changed.");
        }

        try
        {
            await _source.ConfirmAsync(source, cancellation);
        }
        catch (BackupFailure failure) when (failure.IsTransient)
        {
            throw new BackupFailure(
                $"A switchover needs every node of the active cluster. {failure.Message} Start or remove that node. "
                + "Nothing was changed.", failure);
        }

        var follower = new Follower(from.Repository, to.Cluster.Link, standby.Role);
        await follower.CatchUpAsync(cancellation);
        await _archive.EnsureAsync(cancellation);
        await follower.CatchUpAsync(cancellation);
        if (follower.IsCurrent && from.Cluster.Clock.EarliestMs - follower.Role.Applied.AllMs > MaxLag.TotalMilliseconds)
        {
            throw new BackupFailure(
                $"The standby has the changes only through {UnixTime.Text(follower.Role.Applied.AllMs)}. Run the active "
                + "cluster's archiver until that is current. Nothing was changed.");
        }

        from.Repository.Say("Sealing the active cluster.");
        _sealedAt ??= Time.GetTimestamp();
        await _from.TryChangeAsync(source.Role, SwitchoverRules.Sealed(source.Role, standby.Id), cancellation);
    }

    private async Task HandOverOrUnsealAsync(RoleView source, RoleView standby, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(Patience, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        var (follower, reason) =
            (new Follower(from.Repository, to.Cluster.Link, standby.Role), "A node does not answer.");
        try
        {
            while (await TryHandOverAsync(source.Role, standby.Id, follower, either.Token) is { } missing)
            {
                reason = missing;
                await Task.Delay(Pause, Time, either.Token);
            }
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            reason = cancellation.IsCancellationRequested
                ? "It was interrupted."
                : (error as BackupFailure)?.Message ?? reason;
            throw new BackupFailure($"The switchover has not finished. {reason} {await UnsealAsync(source.Role)}");
        }
    }

    /// <summary>Returns what is still missing; null once the source is no longer under this seal.</summary>
    private async Task<string?> TryHandOverAsync(
        ClusterRole seal, ClusterId standby, Follower follower, CancellationToken cancellation)
    {
        try
        {
            var source = await _from.ViewAsync(cancellation);
            if (source.Role.Generation != seal.Generation)
            {
                return null;
            }

            await _source.DrainAsync(source, follower, cancellation);

            // The segment comes first, so that its position in the keys is not beyond the one that is read next.
            var segment = await _archive.EnsureAsync(cancellation);
            var keys = await KeyFollower.EndOfAsync(to.Cluster.Link, 0, cancellation);
            var nowMs = from.Cluster.Clock.EarliestMs;
            await new PositionNote(to.Repository, source.Id).RenewAsync(standby, segment, cancellation);
            var next = SwitchoverRules.HandedOver(seal, follower.Role) with
            {
                KeysFrom = keys,
                Segment = segment,
                Applied = new(nowMs, Later(follower.Role.Applied.ClaimsMs), Later(follower.Role.Applied.PointsMs), nowMs),
                ClockMs = Math.Max(seal.ClockMs, follower.ClockMs),
            };
            await _from.TryChangeAsync(seal, next, cancellation);
            return null;

            long Later(long appliedMs) => appliedMs == 0 ? 0 : nowMs;
        }
        catch (BackupFailure failure) when (failure.IsTransient)
        {
            return failure.Message;
        }
    }

    /// <summary>Returns the state that the clusters are left in.</summary>
    private async Task<string> UnsealAsync(ClusterRole seal)
    {
        const string Unknown = "The source may be sealed, so that no cluster takes writes. Run the command again.";
        using var patience = new CancellationTokenSource(UnsealPatience, Time);
        try
        {
            if (await IsPromotedAsync(patience.Token))
            {
                return "The standby was promoted meanwhile, so the source stays sealed.";
            }

            return await _from.TryChangeAsync(seal, SwitchoverRules.Unsealed(seal), patience.Token)
                ? "The source is active again, and nothing is lost."
                : Unknown;
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            return Unknown;
        }
    }

    /// <summary>A standby that cannot be asked counts as not promoted. If it was, the source's archiver seals it
    /// again.</summary>
    private async Task<bool> IsPromotedAsync(CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(UnsealPatience / 4, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        try
        {
            return (await _to.ViewAsync(either.Token)).Role.IsActive;
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task ActivateAsync(RoleView source, RoleView standby, CancellationToken cancellation)
    {
        var active = SwitchoverRules.Activated(source.Role, standby.Role);
        try
        {
            await new StandbyNotes(to.Repository, $"{standby.Id}").ForgetPromotionsAsync(cancellation);
            await _to.TryChangeAsync(standby.Role, active, cancellation);
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            throw new BackupFailure(
                $"{(error as BackupFailure)?.Message ?? "The switchover was interrupted."} The source has handed over, "
                + "and no cluster may be taking writes. Run the command again.");
        }

        await Activation.AwaitAsync(to.Cluster.Link, active, Time, cancellation);
    }
}
