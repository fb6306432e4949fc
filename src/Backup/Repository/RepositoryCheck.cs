namespace Trefoil.Backup.Repository;

/// <summary>What a running cluster tells a check.</summary>
/// <param name="Id">The cluster's id.</param>
/// <param name="ActiveId">The same, or its source's if it is a standby.</param>
/// <param name="NowMs">Its Unix time.</param>
/// <param name="BackupMs">When its last backup to this repository began; 0 if it knows of none.</param>
internal sealed record ClusterWitness(string Id, string ActiveId, long NowMs, long BackupMs);

/// <summary>Checks that the newest data can be restored, and that it is recent.</summary>
/// <remarks>It lists the objects that a restore would read, and reads only those that look wrong.</remarks>
internal sealed class RepositoryCheck(
    BackupRepository repository, Inventory inventory, TimeSpan maxLag, CancellationToken cancellation)
{
    private const int MaxProblems = 20;

    private readonly RestorePoints _points = new(inventory);
    private readonly List<string> _problems = [];

    /// <param name="repository">What is checked.</param>
    /// <param name="cluster">As <see cref="RestoreRequest.Cluster"/>.</param>
    /// <param name="maxLag">How old the newest data may be.</param>
    /// <param name="witness">Null if no cluster is at hand.</param>
    /// <param name="cancellation">Ends the check.</param>
    public static async Task<ArchiveHealth> RunAsync(
        BackupRepository repository, string? cluster, TimeSpan maxLag, ClusterWitness? witness,
        CancellationToken cancellation)
    {
        var inventory = await Inventory.ReadAsync(repository, null, null, cancellation);
        var nowMs = witness?.NowMs ?? inventory.NowAt(await repository.StoreTimeAsync(cancellation)).LatestMs;
        var check = new RepositoryCheck(repository, inventory, maxLag, cancellation);
        var dataMs = await check.RunAsync(new() { Cluster = cluster, UntilMs = RestoreRequest.Latest }, witness, nowMs);
        return new(dataMs, dataMs == 0 ? null : LagOf(dataMs, nowMs), [.. check._problems.Distinct()]);
    }

    private static TimeSpan LagOf(long dataMs, long nowMs) => TimeSpan.FromMilliseconds(Math.Max(0, nowMs - dataMs));

    /// <summary>Returns the time through which the archive has the data; 0 if there is none.</summary>
    private async Task<long> RunAsync(RestoreRequest request, ClusterWitness? witness, long nowMs)
    {
        var dataMs = 0L;
        try
        {
            var cluster = inventory.Archives.Count == 0 ? "" : _points.ClusterFor(request);
            if (inventory.ArchiveOf(cluster).Head is not { } head || head.ThroughMs() == 0)
            {
                _problems.AddRange(inventory.ArchiveOf(cluster).Problems);
                _problems.Add($"{repository.Location} has no archive. Run 'trefoil backup archive'.");
                return 0;
            }

            dataMs = head.DataMs();
            CheckArchive(head, LagOf(dataMs, nowMs));
            CheckBackups(cluster, witness);
            if (_problems.Count == 0)
            {
                await CheckObjectsAsync(_points.Choose(request).Backup);
            }
        }
        catch (BackupFailure failure) when (!Faults.IsOutage(failure) && !failure.IsMisconfigured)
        {
            _problems.Add(failure.Message);
        }

        return dataMs;
    }

    private void CheckArchive(SegmentHeader head, TimeSpan lag)
    {
        if (lag > maxLag)
        {
            var runs = head.AppliedMs is null ? "'trefoil backup archive'" : "'trefoil standby follow' and each archiver";
            _problems.Add(
                $"The archive ends at {UnixTime.Text(head.DataMs())}: its lag is {lag.TotalSeconds:0.###} s, more than "
                + $"{maxLag.TotalSeconds:0.###} s. Check that {runs} runs, and read its log.");
        }

        var backup = inventory.BackupsOf(head.ClusterId).LastOrDefault();
        _problems.AddRange(head.Tracks
            .Where(track => track is { IsOn: true, Gap: { } gap } && !gap.IsCoveredBy(backup))
            .Select(track =>
                $"No backup began after a gap: {track.Gap!.Describe(track.Model)}. Run 'trefoil backup create'."));
    }

    private void CheckBackups(string cluster, ClusterWitness? witness)
    {
        var newest = inventory.BackupsOf(cluster).LastOrDefault();
        _problems.AddRange(inventory.Unusable.Where(backup => backup.MayFollow(newest))
            .Select(backup => $"{backup.Failure.Message} Run 'trefoil backup create'."));
        if (witness is null)
        {
            return;
        }

        if (cluster != witness.Id && cluster != witness.ActiveId)
        {
            _problems.Add($"A restore would give the cluster {cluster}, and not {witness.Id}, which was asked.");
        }
        else if (witness.BackupMs > 0 && !inventory.BackupsOf(witness.Id).Any(backup => backup.BeginMs >= witness.BackupMs))
        {
            _problems.Add(
                $"The cluster's backup of {UnixTime.Text(witness.BackupMs)} is gone from {repository.Location}. "
                + "Run 'trefoil backup create'.");
        }
    }

    private async Task CheckObjectsAsync(BackupSummary backup)
    {
        var (cluster, segments) = (backup.ClusterId, _points.SegmentsAfter(backup).ToList());
        var blocks = segments.Select(sequence => Layout.Block(cluster, sequence / Layout.BlockSegments)).Distinct();
        var listing = await ObjectListing.ReadAsync(repository, [Layout.Chunks, .. blocks], cancellation);
        var verifier = new Verifier(repository, null);
        var chunks = listing.SuspectsOf(await repository.ReadManifestAsync(backup.Id, cancellation))
            .TakeWhile(_ => verifier.Problems.Count < MaxProblems);

        // A segment may be wrong only in that it does not continue the one before.
        var suspects = segments.Where(sequence => !listing.IsSound(Layout.Segment(cluster, sequence), null))
            .SelectMany(sequence => new[] { Math.Max(segments[0], sequence - 1), sequence }).Distinct()
            .TakeWhile(_ => verifier.Problems.Count < MaxProblems);
        await verifier.CheckChunksAsync(chunks, _ => "", cancellation);
        await verifier.CheckSegmentsAsync(cluster, suspects, cancellation).CountAsync(cancellation);
        if (verifier.Problems.Count > 0)
        {
            _problems.Add(
                $"The newest data cannot be restored. {Faults.Join(verifier.Problems)} Run 'trefoil backup create'.");
        }
    }
}
