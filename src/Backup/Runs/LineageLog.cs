using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Gives each segment its cluster's term, and the time of a follower's data. One owner.</summary>
/// <remarks>The lineage is read now, while the other models' changes may be read up to an earlier time. So a segment
/// tells what the follower had applied by that earlier time.</remarks>
/// <param name="head">The newest stored header.</param>
internal sealed class LineageLog(SegmentHeader? head)
{
    private readonly Queue<(long AtMs, long? AppliedMs)> _ahead = [];
    private long? _appliedMs = head?.AppliedMs;
    private Term? _term = head?.Term;

    /// <summary>Whether a segment that is still open has to end before this lineage is added.</summary>
    public bool Ends(Lineage lineage, long sequence) => _term?.Sequence == sequence && !lineage.Continues(_term.Lineage);

    /// <summary>True if it begins a term.</summary>
    public bool Add(Lineage lineage, long atMs, long sequence)
    {
        var isNew = _term is null || !lineage.Continues(_term.Lineage);
        var isFirst = _term is null && (head is null || head.IsPassive == lineage.Follows);
        if (isFirst)
        {
            _appliedMs = lineage.Follows ? 0 : null;
        }
        else if (isNew)
        {
            // Nothing is known of the time since it was seen last, in which it may have followed another cluster.
            var seenMs = _term?.ToMs ?? head!.ThroughMs();
            _ahead.Enqueue((seenMs + 1, _term?.Lineage.AppliedMs ?? seenMs));
        }

        _term = isNew ? new(lineage, isFirst ? 0 : atMs, atMs, sequence) : _term! with { Lineage = lineage, ToMs = atMs };
        _ahead.Enqueue((atMs, lineage.AppliedMs));
        return isNew;
    }

    public SegmentHeader Complete(SegmentHeader header)
    {
        while (_ahead.TryPeek(out var next) && next.AtMs <= header.ThroughMs())
        {
            _appliedMs = _ahead.Dequeue().AppliedMs;
        }

        return header with { Term = _term, AppliedMs = _appliedMs };
    }
}
