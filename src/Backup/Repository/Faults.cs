namespace Trefoil.Backup.Repository;

/// <summary>The failures of a repository that callers tell apart. <c>where</c> is an object's path or URL.</summary>
internal static class Faults
{
    private const int MaxNamed = 20;

    public static BackupFailure Missing(string where) => new($"{where} is missing.", new InvalidDataException());

    public static BackupFailure Damaged(string where, string why) =>
        new($"{where} is damaged: {why}.", new InvalidDataException());

    public static BackupFailure Newer(string where, int format) =>
        new($"{where} has format {format}, which this release does not support. Use a newer trefoil.");

    public static BackupFailure Misconfigured(string message) => new(message) { IsMisconfigured = true };

    /// <summary>The location no longer has the repository that this run began with.</summary>
    public static BackupFailure Replaced(string message) => new(message, new DriveNotFoundException());

    public static bool IsReplaced(BackupFailure failure) => failure.InnerException is DriveNotFoundException;

    /// <summary>The archive has no more that a standby could ever apply.</summary>
    public static BackupFailure Gap(string message) => new(message, new EndOfStreamException());

    public static bool IsGap(BackupFailure failure) => failure.InnerException is EndOfStreamException;

    /// <summary>An object is missing or damaged.</summary>
    public static bool IsDamage(BackupFailure failure) => failure.InnerException is InvalidDataException;

    /// <summary>The store stayed unreachable or was replaced, so the failure says nothing about the object.</summary>
    public static bool IsOutage(BackupFailure failure) =>
        failure.InnerException is BackupFailure { IsTransient: true } || IsReplaced(failure);

    /// <summary>The first problems, for one message.</summary>
    public static string Join(IReadOnlyList<string> problems) => string.Join(' ', problems.Take(MaxNamed))
        + (problems.Count > MaxNamed ? $" 'trefoil backup verify' names {problems.Count - MaxNamed} more." : "");
}
