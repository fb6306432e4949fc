using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>Keeps the segments that a log has dropped until every archive has their records. Thread-safe.</summary>
/// <remarks>
/// They are renamed, so the log neither replays nor counts them, and any of them may be deleted at any time. Only
/// <see cref="WalFiles"/> reads them. The log's own thread never waits for a deletion or for the file of positions,
/// except in <see cref="Restart"/>.
/// </remarks>
internal sealed class WalHold
{
    public const string FileName = "archives";

    /// <summary>An archive whose archiver has been silent for so long is forgotten.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(24);

    /// <summary>An archiver has at least so long after a start, since it could not report to a stopped node.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    /// <summary>An outdated position only keeps more, so progress is saved rarely.</summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Lock _saving = new();
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly TimeProvider _time;
    private readonly List<(HeldSegment Segment, long Bytes)> _held;
    private volatile ArchivePositions _positions;
    private ArchivePositions _saved;
    private long _savedAt;
    private long _bytes;

    /// <summary>Takes over what an earlier run has left in the log's directory.</summary>
    /// <exception cref="UnknownFormat">A newer release wrote the positions.</exception>
    public WalHold(IDisk disk, string directory, TimeProvider time)
    {
        (_disk, _directory, _time, _savedAt) = (disk, directory, time, time.GetTimestamp());
        _held = [.. HeldSegment.In(disk, directory).Select(segment => (segment, LengthOf(segment.Name)))];
        _bytes = _held.Sum(held => held.Bytes);

        // Damaged positions hold nothing until the archivers report again. What that loses, they report as a gap.
        var file = AtomicFile.Read(disk, PathOf(FileName));
        _saved = file is not AtomicFileResult.Found(var content) ? ArchivePositions.None
            : ArchivePositions.TryRead(content.Span)
            ?? throw new UnknownFormat($"The file '{PathOf(FileName)}' has an unknown format");
        var (earliestMs, nowMs) = (NowMs - (long)(Lifetime - Grace).TotalMilliseconds, NowMs);
        _positions = _saved.Select(each => each with { ReportedMs = Math.Clamp(each.ReportedMs, earliestMs, nowMs) });
    }

    /// <summary>Whether an archive needs this log.</summary>
    public bool IsOn => _positions.All.Count > 0;

    /// <inheritdoc cref="ArchivePositions.SinceMs"/>
    public long SinceMs => _positions.SinceMs;

    /// <summary>The size of the held segments.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The oldest held record; <see cref="ulong.MaxValue"/> without any.</summary>
    public ulong FirstLsn => Oldest?.FirstLsn ?? ulong.MaxValue;

    public long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    private HeldSegment? Oldest
    {
        get
        {
            lock (_gate)
            {
                return _held.Count > 0 ? _held[0].Segment : null;
            }
        }
    }

    /// <summary>A reader of the log and of what is held of it, for one thread at a time.</summary>
    public WalFiles Files() => new(_disk, _directory);

    /// <summary>Notes that an archive has the records up to an LSN, and needs all later ones.</summary>
    public void Report(ulong archive, ulong storedLsn) => Change(known => known.With(new(archive, storedLsn, NowMs)));

    /// <summary>Takes a file that the log drops, if an archive needs it. The caller syncs the directory.</summary>
    public bool TryTake(string name, HeldSegment records)
    {
        if (records.FirstLsn > records.LastLsn || records.LastLsn <= _positions.StoredLsn)
        {
            return false;
        }

        if (!_disk.Exists(PathOf(name)))
        {
            return false; // Another process has deleted it. The archiver reports the gap.
        }

        var bytes = LengthOf(name);
        _disk.Rename(PathOf(name), PathOf(records.Name));
        lock (_gate)
        {
            _held.Add((records, bytes));
            Interlocked.Add(ref _bytes, bytes);
        }

        return true;
    }

    /// <summary>Forgets the archives that have been silent for too long, and deletes what none needs.</summary>
    public void Release()
    {
        var earliestMs = NowMs - (long)Lifetime.TotalMilliseconds;
        if (_positions.All.Any(position => position.ReportedMs < earliestMs))
        {
            Change(known => known.ReportedSince(earliestMs));
        }

        while (Oldest is { } oldest && oldest.LastLsn <= _positions.StoredLsn)
        {
            Delete(oldest);
        }
    }

    /// <summary>Deletes the oldest segment, although it is needed.</summary>
    public void GiveWay()
    {
        if (Oldest is { } oldest)
        {
            Delete(oldest);
        }
    }

    /// <summary>The log begins another history. Durably deletes the old one, and holds all of the new one.</summary>
    public void Restart() => Clear(known => known.Select(position => position with { Lsn = 0 }));

    /// <summary>Durably forgets all archives and deletes all that was held.</summary>
    public void End() => Clear(_ => ArchivePositions.None);

    private void Clear(Func<ArchivePositions, ArchivePositions> change)
    {
        if (Oldest is not null)
        {
            while (Oldest is { } oldest)
            {
                Delete(oldest);
            }

            _disk.SyncDirectory(_directory);
        }

        Change(change);
    }

    private void Change(Func<ArchivePositions, ArchivePositions> change)
    {
        lock (_saving)
        {
            var positions = _positions = change(_positions);
            var isOutdated = IsOn && _time.GetElapsedTime(_savedAt) >= SaveInterval;
            if (isOutdated || !_saved.Covers(positions))
            {
                Save(positions);
                (_saved, _savedAt) = (positions, _time.GetTimestamp());
            }
        }
    }

    private void Save(ArchivePositions positions)
    {
        if (positions.All.Count > 0)
        {
            AtomicFile.Write(_disk, PathOf(FileName), positions.Encode());
            return;
        }

        _disk.Delete(PathOf(FileName));
        _disk.SyncDirectory(_directory);
    }

    private void Delete(HeldSegment segment)
    {
        _disk.Delete(PathOf(segment.Name));
        lock (_gate)
        {
            if (_held.FindIndex(held => held.Segment == segment) is >= 0 and var index)
            {
                Interlocked.Add(ref _bytes, -_held[index].Bytes);
                _held.RemoveAt(index);
            }
        }
    }

    private long LengthOf(string name)
    {
        using var file = _disk.Open(PathOf(name), create: false);
        return file.Length;
    }

    private string PathOf(string name) => $"{_directory}/{name}";
}
