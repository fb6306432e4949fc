using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Primitives;

namespace Trefoil.Backup.Runs;

/// <summary>The changes that were read and are not stored yet, cut into segments. Thread-safe.</summary>
/// <param name="cluster">The cluster's id.</param>
/// <param name="newest">The number of the newest stored segment.</param>
/// <param name="tracks">Where the models stand after it.</param>
/// <param name="lineages">Where the lineage stands after it.</param>
internal sealed class ArchiveBuffer(string cluster, long newest, IEnumerable<Track> tracks, LineageLog lineages)
{
    private const int SegmentBytes = 4 << 20;

    /// <summary>What a waiting segment counts for besides its changes and cursors.</summary>
    private const int HeaderBytes = 1024;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Track> _tracks = new(
        tracks.ToDictionary(track => track.Model), StringComparer.Ordinal);
    private readonly Dictionary<string, ByteWriter> _open = [];
    private readonly Queue<Segment> _sealed = [];
    private long _sequence = newest + 1;
    private long _sealedBytes;
    private bool _hasNews;
    private bool _hasMoved;

    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return _sealedBytes + _open.Values.Sum(run => run.Length);
            }
        }
    }

    /// <summary>There are changes or a gap to store, not only later times.</summary>
    public bool HasNews => Volatile.Read(ref _hasNews);

    /// <inheritdoc cref="SegmentHeader.IsPassive"/>
    public bool IsPassive { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public Track? TrackOf(string model)
    {
        lock (_gate)
        {
            return _tracks.GetValueOrDefault(model);
        }
    }

    /// <summary>Notes that a model is on or off. After it was off, its cursor starts again.</summary>
    public void Switch(string model, bool isOn)
    {
        lock (_gate)
        {
            var track = _tracks.GetValueOrDefault(model) ?? new(model, IsOn: false, [], 0, null);
            if (track.IsOn != isOn)
            {
                _tracks[model] = track with { IsOn = isOn, Cursor = [] };
                _hasMoved = true;
            }
        }
    }

    public void Add(string model, ChangeBatch batch)
    {
        lock (_gate)
        {
            var track = _tracks[model];
            if (batch.Lineage is { } next && lineages.Ends(next, _sequence))
            {
                Cut(isStop: false);
            }

            if (batch.Gap is { } gap)
            {
                // Changes from before a gap must not reach a restore that starts after it.
                if (_open.ContainsKey(model) || track.Gap?.Sequence == _sequence)
                {
                    Cut(isStop: false);
                }

                var (from, to) = (gap.FromMs > 0 ? gap.FromMs : track.ThroughMs, Math.Max(gap.ToMs, track.Gap?.ToMs ?? 0));
                track = track with { Gap = new(from, to, gap.Reason, _sequence) };
            }

            foreach (var record in batch.Records)
            {
                (_open.GetValueOrDefault(model) ?? (_open[model] = new())).Bytes(record.Span);
            }

            _tracks[model] =
                track with { Cursor = batch.Cursor.ToArray(), ThroughMs = Math.Max(track.ThroughMs, batch.ThroughMs) };
            var beginsTerm = batch.Lineage is { } lineage && lineages.Add(lineage, batch.ThroughMs, _sequence);
            (_hasNews, _hasMoved) = (_hasNews || batch.Records.Count > 0 || batch.Gap is not null || beginsTerm, true);
            if (_open.Values.Sum(run => run.Length) >= SegmentBytes)
            {
                Cut(isStop: false);
            }
        }
    }

    /// <summary>Ends the open segment, unless no model was read since the last.</summary>
    public void Seal(bool isStop)
    {
        lock (_gate)
        {
            if (_hasMoved || isStop)
            {
                Cut(isStop);
            }
        }
    }

    /// <summary>The oldest sealed segment. Its header has no time and no previous checksum yet.</summary>
    public Segment? Peek()
    {
        lock (_gate)
        {
            return _sealed.TryPeek(out var segment) ? segment : null;
        }
    }

    public void Drop()
    {
        lock (_gate)
        {
            _sealedBytes -= SizeOf(_sealed.Dequeue());
        }
    }

    private static long SizeOf(Segment segment) =>
        HeaderBytes + segment.Changes.Sum(run => run.Length) + segment.Header.Tracks.Sum(track => track.Cursor.Length);

    private void Cut(bool isStop)
    {
        var segment = new Segment(
            lineages.Complete(new(cluster, _sequence++, null, 0, isStop, [.. _tracks.Values]) { IsPassive = IsPassive }),
            [.. _tracks.Keys.Select(model => new ReadOnlyMemory<byte>(_open.GetValueOrDefault(model)?.ToArray()))]);
        _sealed.Enqueue(segment);
        _sealedBytes += SizeOf(segment);
        _open.Clear();
        (_hasNews, _hasMoved) = (false, false);
    }
}
