using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Stores the buffer's segments in order. Of two archivers, only one can create the next name.</summary>
/// <param name="repository">Where they go.</param>
/// <param name="clock">Their cluster's time.</param>
/// <param name="buffer">Where they come from.</param>
/// <param name="options">The intervals.</param>
/// <param name="head">The newest intact header that an earlier run stored.</param>
/// <param name="checksum">The checksum of the newest segment, if it is intact.</param>
internal sealed class SegmentWriter(
    BackupRepository repository, ClusterClock clock, ArchiveBuffer buffer, ArchiveOptions options, SegmentHeader? head,
    string? checksum)
{
    /// <summary>After changes, so many more polls are stored, so that the restorable time soon passes them.</summary>
    private const int FollowUps = 2;

    private readonly Complaint _unwritable = new(
        repository, "Cannot store the archive; trying on.", "Storing the archive again.");
    private (SegmentHeader Header, ReadOnlyMemory<byte> Stored)? _next;
    private string? _previous = checksum;
    private long _markedBlock = -1;
    private bool _isOvertaken;

    /// <summary>The newest stored header.</summary>
    public SegmentHeader? Head { get; private set; } = head;

    public long Segments { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Until then an archiver that is still running would store its next segment, which must come first.</summary>
    public long YieldUntilMs { get; } = head is { IsStop: false }
        ? Math.Min(head.WrittenMs, clock.EarliestMs)
            + (long)(options.IdleInterval + (2 * options.PollInterval)).TotalMilliseconds
        : 0;

    public async Task RunAsync(CancellationToken stop)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, YieldUntilMs - clock.EarliestMs)), repository.Time, stop);
        var (sealedAt, owed) = (repository.Time.GetTimestamp(), FollowUps);
        while (true)
        {
            await Task.Delay(options.PollInterval, repository.Time, stop);
            try
            {
                await FlushAsync(stop);
                owed = buffer.HasNews ? FollowUps + 1 : owed;
                if (owed > 0 || repository.Time.GetElapsedTime(sealedAt) >= options.IdleInterval)
                {
                    buffer.Seal(isStop: false);
                    (sealedAt, owed) = (repository.Time.GetTimestamp(), Math.Max(0, owed - 1));
                    await FlushAsync(stop);
                }
            }
            catch (BackupFailure failure) when (MayPass(failure))
            {
                _unwritable.Fail(failure.Message);
            }
        }
    }

    /// <summary>Stores the sealed segments.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        while (buffer.Peek() is { } segment)
        {
            // Every attempt sends the same bytes, by which an attempt whose answer was lost is recognized.
            var (header, stored) = _next ??= Encode(segment);
            if (header.Sequence / Layout.BlockSegments is var block && block != _markedBlock)
            {
                await repository.CreateAsync(Layout.Marker(header.ClusterId, block), default, cancellation);
                _markedBlock = block;
            }

            var name = Layout.Segment(header.ClusterId, header.Sequence);
            if (!await repository.ClaimAsync(name, stored, cancellation))
            {
                _isOvertaken = true;
                throw new BackupFailure(
                    $"Another archiver is running for this cluster: it wrote {repository.Where(name)}. "
                    + "Run only one for a repository.");
            }

            (Head, _previous, _next) = (header, Envelope.ChecksumOf(stored.Span), null);
            (Segments, Bytes) = (Segments + 1, Bytes + stored.Length);
            buffer.Drop();
            _unwritable.Clear();
        }
    }

    private bool MayPass(BackupFailure failure) =>
        !_isOvertaken && !Faults.IsReplaced(failure) && (Segments > 0 || Faults.IsOutage(failure));

    private (SegmentHeader, ReadOnlyMemory<byte>) Encode(Segment segment)
    {
        var header = segment.Header with { Previous = _previous, WrittenMs = clock.EarliestMs };
        return (header, (segment with { Header = header }).Encode());
    }
}
