using System.Globalization;
using Trefoil.Admin.Snapshots;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>What create, archive, restore and drill print. The JSON fields are a contract with scripts.</summary>
internal static class RunOutcomes
{
    public static string Seconds(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.TotalSeconds:0.0} s");

    public static BackupOutcome Of(CreateResult result) => new(
        RepositoryOutcomes.Table([result.Backup])
        + $"backup complete in {Seconds(TimeSpan.FromMilliseconds(result.Backup.EndMs - result.Backup.BeginMs))}: "
        + $"uploaded {result.UploadedChunks} of {Say.Some(result.Backup.Chunks, "chunk", "chunks")} "
        + $"({Say.Bytes(result.UploadedBytes)})\n",
        json =>
        {
            json.Backup(result.Backup);
            json.WriteNumber("uploaded_chunks", result.UploadedChunks);
            json.WriteNumber("uploaded_bytes", result.UploadedBytes);
        });

    public static BackupOutcome Of(ArchiveResult result) => new(
        result.ThroughMs == 0 ? "stopped\n" : $"stopped: archived through {UnixTime.Text(result.ThroughMs)}\n",
        json =>
        {
            json.Time("archived_through", result.ThroughMs == 0 ? null : result.ThroughMs);
            json.WriteNumber("segments", result.Segments);
            json.WriteNumber("bytes", result.Bytes);
        });

    public static BackupOutcome Of(RestoreResult result) => new(
        TextTable.Format(
            ["MODEL", "ITEMS", "DIGEST", "TIME"],
            [
                .. result.Models.Select(
                    model => new[] { model.Name, Say.Number(model.Digest.Items), Digest(model), Seconds(model.Elapsed) }),
            ])
        + $"restored backup {Screen.Safe(result.Backup.Id)}"
        + (result.UntilMs is { } until ? $" and the archive until {UnixTime.Text(until)}" : "")
        + (result.RecoveryPointMs < (result.UntilMs ?? result.Backup.BeginMs)
            ? $", when that standby had the writes through {UnixTime.Text(result.RecoveryPointMs)}" : "")
        + $"{(result.HasSettings ? ", with users and settings" : "")}; the digests match\n",
        json =>
        {
            json.WriteString("backup", result.Backup.Id);
            json.Time("until", result.UntilMs);
            json.Time("recovery_point", result.RecoveryPointMs);
            json.Objects("models", result.Models, model =>
            {
                json.WriteString("name", model.Name);
                json.WriteNumber("items", model.Digest.Items);
                json.WriteString("digest", Digest(model));
                json.Seconds("seconds", model.Elapsed);
            });
            json.WriteBoolean("settings", result.HasSettings);
            json.WriteBoolean("resumed", result.WasResumed);
            json.WriteNumber("segments", result.Segments);
            json.Seconds("seconds", result.Elapsed);
        });

    public static BackupOutcome OfAbandoning(string backup) => new(
        $"gave up the restore of the backup {Screen.Safe(backup)}: the cluster serves the part of it that was written\n",
        json => json.WriteString("abandoned", backup));

    public static BackupOutcome OfDrill(RestoreResult result, int nodes, TimeSpan rto, TimeSpan rpo)
    {
        var restore = Of(result);
        return new(
            restore.Text
            + $"RTO {Seconds(rto)}: to start {Say.Some(nodes, "node", "nodes")}, restore and compare\n"
            + $"RPO {Seconds(rpo)}: writes after {UnixTime.Text(result.RecoveryPointMs)} would be lost\n",
            json =>
            {
                restore.Fields!(json);
                json.WriteNumber("nodes", nodes);
                json.Seconds("rto_seconds", rto);
                json.Seconds("rpo_seconds", rpo);
            });
    }

    private static string Digest(RestoredModel model) => model.Digest.Hash.ToString("x32", CultureInfo.InvariantCulture);
}
