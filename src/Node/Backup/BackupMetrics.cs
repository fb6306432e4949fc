using Trefoil.Http;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>The times that <c>trefoil backup</c> last reported, in Unix milliseconds. Lost on restart.</summary>
internal sealed class BackupMetrics
{
    private const long MaxLagMs = 5 * 60_000;
    private const int MaxRepositories = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, ulong> _lastBackups = [];
    private long _backupMs;
    private long _archivedMs;
    private long _gapMs;

    private long? Gap => _archivedMs == 0 && _gapMs == 0 ? null : _gapMs > _backupMs ? 1 : 0;

    public static void Register(MetricRegistry metrics, NodeContext node)
    {
        metrics.Gauge(
            "trefoil_backup_last_timestamp_seconds", "When the newest complete backup began. Absent until one is reported.",
            () => node.Backup.Metrics._backupMs is > 0 and var ms ? ms / 1000 : null);
        metrics.Gauge(
            "trefoil_archive_lag_seconds", "Age of the newest restorable time. Absent until the archiver reports.",
            () => node.Backup.Metrics._archivedMs is > 0 and var ms
                ? Math.Max(0, node.Time.GetUtcNow().ToUnixTimeMilliseconds() - ms) / 1000
                : null);
        metrics.Gauge(
            "trefoil_archive_gap", "1 if the archive has a gap that no later backup covers.", () => node.Backup.Metrics.Gap);
        metrics.Gauge(
            "trefoil_archive_held_bytes", "WAL files that stay only because an archive has not stored them.",
            () => node.Status.Room.Holds.Bytes);
    }

    /// <summary>Null if the archive is current, or no archiver has reported.</summary>
    public string? ArchiveProblem(long nowMs) =>
        _archivedMs > 0 && nowMs - _archivedMs > MaxLagMs
            ? $"The archive ends at {DateTimeOffset.FromUnixTimeMilliseconds(_archivedMs):u}"
        : Gap == 1 ? "The archive has a gap that no later backup covers"
        : null;

    /// <summary>The request is a repository's id and the begin of a backup in it, or 0. The answer is the
    /// latest.</summary>
    public Task<ReadOnlyMemory<byte>> NoteBackupAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var reader = new ByteReader(request.Span);
        var (repository, beginMs) = (reader.UInt64(), reader.UInt64());
        if (!reader.Ended)
        {
            throw BackupRefusal.Malformed("the report is malformed");
        }

        var answer = new ByteWriter();
        lock (_gate)
        {
            answer.UInt64(_lastBackups[repository] = Math.Max(beginMs, _lastBackups.GetValueOrDefault(repository)));
            if (_lastBackups.Count > MaxRepositories)
            {
                _lastBackups.Remove(_lastBackups.MinBy(last => last.Value).Key);
            }
        }

        return Task.FromResult(answer.WrittenMemory);
    }

    /// <summary>The request is the byte 1, then the times of the backup, the archive and its newest gap.</summary>
    public Task<ReadOnlyMemory<byte>> ReportAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var reader = new ByteReader(request.Span);
        var (format, backup, archived, gap) = (reader.Byte(), (long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64());
        if (format != 1 || !reader.Ended)
        {
            throw BackupRefusal.Malformed("the report is malformed");
        }

        lock (_gate)
        {
            // A backup that was taken meanwhile is newer than the archiver's own.
            _backupMs = Math.Max(_backupMs, backup);
            _archivedMs = archived > 0 ? archived : _archivedMs;
            _gapMs = gap > 0 ? gap : _gapMs;
        }

        return Task.FromResult<ReadOnlyMemory<byte>>(default);
    }
}
