using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Says which restore a cluster is in the middle of.</summary>
/// <remarks>
/// Stored as six words: the format (1), the backup's id, its cluster's id, the Unix time or <c>-</c>, the model or
/// <c>*</c>, and <c>latest</c> if that was asked for or else <c>-</c>.
/// </remarks>
internal sealed record RestoreMark(string BackupId, string ClusterId, long? UntilMs, string? Model, bool IsLatest)
{
    /// <summary>The flags that resume this restore.</summary>
    public string Flags => $"--backup {BackupId}" + (UntilMs is { } until ? $" --until {UnixTime.Text(until)}" : "")
        + (Model is null ? "" : $" --model {Model}");

    public static RestoreMark Parse(string text) =>
        text.Split(' ') is ["1", var id, var cluster, var until, var model, var latest]
            ? new(id, cluster, Layout.Number(until), model == "*" ? null : model, latest == "latest")
            : throw new BackupFailure("The cluster is partly restored, by another version of trefoil. Resume with that.");

    public string Encode() =>
        $"1 {BackupId} {ClusterId} {(object?)UntilMs ?? "-"} {Model ?? "*"} {(IsLatest ? "latest" : "-")}";

    public bool IsResumedBy(RestoreOptions options) => options.Model == Model && (options.BackupId ?? BackupId) == BackupId
        && (options.UntilMs == UntilMs || (IsLatest && options.UntilMs == RestoreOptions.Latest));
}
