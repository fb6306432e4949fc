using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;

namespace Trefoil.Backup.Standby;

/// <summary>The keys in a repository, for the follower of a sharded source.</summary>
internal sealed class KeyArchive(BackupRepository repository, SourceArchive archive, string backupId, string model)
    : IKeyArchive
{
    public async Task<(IRestoreSource Backup, long FirstSegment)> StartAsync(CancellationToken cancellation)
    {
        var manifest = await repository.ReadManifestAsync(backupId, cancellation);
        var plan = new Runs.RestorePlan(manifest, UntilMs: null, new Dictionary<string, List<long>>(), Segments: 0);
        var keys = manifest.Models.First(stored => stored.Name == model);

        // A backup without changes needs no temporary files.
        var meter = new ProgressMeter(RunPhase.Check, model, null);
        var backup = new RestoreSource(repository, plan, keys, meter) { HorizonMs = 0, Scratch = "" };
        return (backup, manifest.FirstSegment);
    }

    public async Task<KeySegment> ReadAsync(long sequence, CancellationToken cancellation) =>
        KeysOf(await archive.ReadAsync(sequence, cancellation));

    public KeySegment KeysOf(CheckedSegment each)
    {
        var track = each.Segment.Header.TrackOf(model);
        return new(each.Sequence, [.. Follower.ChangesOf(repository, model, each)], track?.Cursor, track?.ThroughMs ?? 0);
    }
}
