using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>Applies the archive of a standby's source. All its state is in the standby, so several may run at
/// once.</summary>
internal sealed class Follower(BackupRepository repository, IClusterLink link, ClusterRole first)
{
    private readonly RoleClient _roles = new(link, repository.Time);
    private ShardedFollower? _sharded;

    public ClusterRole Role { get; private set; } = first;

    public StandbyModels Models { get; } = new(link, first, repository.Time);

    public SourceArchive Archive { get; } = new(repository, first.Peer.ToString());

    /// <summary>False once the cluster has another role, for which this follower can do nothing.</summary>
    public bool IsCurrent => Role.Generation == Models.Generation;

    /// <summary>The bound for the standby's clocks, also after a segment that was applied only in part.</summary>
    public long ClockMs => Math.Max(Role.ClockMs, Models.ClockMs);

    private KeyArchive Keys => new(repository, Archive, Role.Backup, Models.Keys.Name);

    /// <summary>Null if the source is standalone.</summary>
    private ShardedFollower? Sharded =>
        Role.KeysFrom.Shard == MergedLog.Shard ? _sharded ??= new(Models.Keys, Keys) : null;

    public static IEnumerable<ReadOnlyMemory<byte>> ChangesOf(
        BackupRepository repository, string model, CheckedSegment each) => Records.Split(
            each.Segment.ChangesOf(model), repository.Where(Layout.Segment(each.Segment.Header.ClusterId, each.Sequence)));

    public static string WithheldAdvice(string user) =>
        $"The source has changed or lacks the user '{user}', which would end this login. The standby keeps its own "
        + "until it is promoted, or until the follower logs in as an administrator that the source has.";

    /// <summary>Applies the next segments, and records that. False if there are none.</summary>
    public async Task<bool> AdvanceAsync(CancellationToken cancellation)
    {
        if (!IsCurrent || await Archive.NextAsync(Role, cancellation) is not [.., var last] segments)
        {
            return false;
        }

        var header = last.Segment.Header;
        if (header.Tracks.FirstOrDefault(track => !IsKnown(track.Model)) is { } unknown)
        {
            throw new BackupFailure($"The archive has the model {unknown.Model}, which this release does not know.");
        }

        await Task.WhenAll(
        [
            .. Models.All.Select(model => Task.Run(() => ApplyAsync(model, segments, cancellation), cancellation)),
            ApplySettingsAsync(segments, cancellation),
        ]);
        var next = Role with
        {
            Segment = last.Sequence,
            Checksum = last.Checksum,
            Applied = Models.TimesOf(model => header.TrackOf(model) is { IsOn: true } track ? TimeOf(track) : 0),
            ClockMs = ClockMs,
            Problem = "",
        };
        Role = await _roles.TryChangeAsync(Role, next, cancellation) ? next : (await _roles.ViewAsync(cancellation)).Role;
        return true;
    }

    /// <summary>Applies what the repository has now. It does not chase an archiver that is still writing.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        var newest = await new ClusterArchive(repository, Role.Peer.ToString()).NewestAsync(cancellation);
        while (await AdvanceAsync(cancellation) && Role.Segment < newest)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        if (IsCurrent && Role.Segment < newest)
        {
            throw Faults.Missing(repository.Where(Layout.Segment($"{Role.Peer}", Role.Segment + 1)));
        }
    }

    /// <summary>The oldest segment that a prune must keep for this standby.</summary>
    public async Task<long> NeededFromAsync(CancellationToken cancellation) =>
        Sharded is { } sharded ? Math.Min(Role.Segment, await sharded.NeededFromAsync(cancellation)) : Role.Segment;

    /// <summary>Notes that another follower has advanced the standby, or that its role has changed.</summary>
    public void See(ClusterRole role)
    {
        var isNewer =
            role.Generation > Role.Generation || (role.Generation == Role.Generation && role.Segment > Role.Segment);
        Role = isNewer ? role : Role;
    }

    /// <summary>The first segments are older than the backup that the standby began with.</summary>
    private long TimeOf(Track track)
    {
        var throughMs = track.Model == Models.Keys.Name && Sharded is { } sharded ? sharded.ThroughMs : track.ThroughMs;
        return Math.Max(throughMs, Math.Max(Role.CoveredMs, 1));
    }

    private bool IsKnown(string model) => model == BackupCluster.Settings || Models.All.Any(known => known.Name == model);

    private async Task ApplyAsync(IModelFollower model, List<CheckedSegment> segments, CancellationToken cancellation)
    {
        if (model == Models.Keys && Sharded is { } sharded)
        {
            await sharded.ApplyAsync(segments.ConvertAll(Keys.KeysOf), cancellation);
        }
        else if (segments.SelectMany(each => ChangesOf(repository, model.Name, each)).ToList() is [_, ..] changes)
        {
            await model.ApplyAsync(changes, cancellation);
        }
    }

    /// <summary>Each record has all settings, so only the last one counts.</summary>
    private async Task ApplySettingsAsync(List<CheckedSegment> segments, CancellationToken cancellation)
    {
        if (segments.FindLast(each => !each.Segment.ChangesOf(BackupCluster.Settings).IsEmpty) is not { } last)
        {
            return;
        }

        var record = ChangesOf(repository, BackupCluster.Settings, last).Last();
        if (await _roles.FollowSettingsAsync(Role, last.Sequence, record, cancellation) is { } user)
        {
            repository.Say(WithheldAdvice(user));
        }
    }
}
