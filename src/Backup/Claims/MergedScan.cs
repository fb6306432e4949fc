using System.Runtime.CompilerServices;
using Trefoil.Assertions.Export;
using Trefoil.Assertions.Records;
using Trefoil.Backup.Models;
using Trefoil.Sharding;

namespace Trefoil.Backup.Claims;

/// <summary>Reads the union of all nodes' records in one order, each position once.</summary>
/// <remarks>
/// Owners differ until repair, so no single one need have every acknowledged write. The union does not depend on
/// ranges either: after any failure the scan goes on behind its last position, with the nodes that answer then.
/// It does the same when ranges have changed, because former owners drop their claims.
/// </remarks>
internal sealed class MergedScan(IClusterLink link, TimeProvider time, int pageBytes)
{
    /// <summary>Less than the time for which a former owner keeps its claims.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private long? _beganMs;

    /// <summary>A census whose nodes have every write acknowledged before the first one was taken.</summary>
    public async Task<ClaimCensus> CensusAsync(CancellationToken cancellation)
    {
        var census = await ClaimCensus.TakeAsync(link, time, cancellation);
        if (census.Shortage is { } shortage)
        {
            throw shortage;
        }

        // Only hints hold the time back, not a slower clock that has begun to answer.
        _beganMs ??= census.NowMs;
        return census.ThroughMs >= Math.Min(_beganMs.Value, census.NowMs) - 1 ? census : throw new BackupFailure(
            "A node is down, and acknowledged assertions may be only in hints that are not delivered yet. Try again later.")
        { IsTransient = true };
    }

    public async IAsyncEnumerable<ClaimEntry> ReadAsync(ScanKind kind, [EnumeratorCancellation] CancellationToken cancellation)
    {
        List<Source>? sources = null;
        ReadOnlyMemory<byte> after = default;
        var (rangesVersion, checkedAt) = (0UL, time.GetTimestamp());
        while (true)
        {
            await link.RetryAsync(_ => FillAsync(), cancellation);
            while (sources!.TrueForAll(source => !source.IsWaiting))
            {
                if (Take(sources) is not var (position, entry))
                {
                    yield break;
                }

                after = position;
                yield return entry;
            }
        }

        async Task<bool> FillAsync()
        {
            var open = sources;
            sources = null;
            if (open is null)
            {
                var census = await CensusAsync(cancellation);
                rangesVersion = RangesVersionOf(census.Topology);
                var bytes = Math.Min(pageBytes, (16 << 20) / Math.Max(1, census.Answering.Count));
                open = census.Answering.ConvertAll(each => new Source(
                    from => census.ReadAsync(each.Node, new(each.Node.Id, kind, from, bytes), cancellation), after));
            }

            await Task.WhenAll(open.Select(source => source.FillAsync()));
            var isCurrent = true;
            if (time.GetElapsedTime(checkedAt) >= CheckInterval)
            {
                isCurrent = RangesVersionOf(await link.TopologyAsync(cancellation)) <= rangesVersion;
                checkedAt = time.GetTimestamp();
            }

            sources = isCurrent ? open : null;
            return isCurrent || await FillAsync();
        }
    }

    private static ulong RangesVersionOf(Topology topology) =>
        topology.Ranges.Ranges.Select(range => range.Generation).DefaultIfEmpty().Max();

    /// <summary>Merges the rows at the lowest position; null at the end.</summary>
    private static (ReadOnlyMemory<byte> Position, ClaimEntry Entry)? Take(List<Source> sources)
    {
        ScanRow? lowest = null;
        foreach (var source in sources)
        {
            if (source.Row is { } row && (lowest is not { } low || row.Position.Span.SequenceCompareTo(low.Position.Span) < 0))
            {
                lowest = row;
            }
        }

        if (lowest is not var (position, bytes))
        {
            return null;
        }

        var entry = ClaimBackup.Decode(bytes);
        foreach (var source in sources)
        {
            if (source.Row is { } row && row.Position.Span.SequenceEqual(position.Span))
            {
                source.Advance();
                if (!row.Entry.Span.SequenceEqual(bytes.Span))
                {
                    entry = entry with { Record = RecordMerge.Merge(entry.Record, ClaimBackup.Decode(row.Entry).Record) };
                }
            }
        }

        return (position, entry);
    }

    /// <summary>One node's rows. The next page is on its way while this one is used.</summary>
    private sealed class Source
    {
        private readonly Func<ReadOnlyMemory<byte>, Task<ScanPage>> _read;
        private Task<ScanPage>? _next;
        private IReadOnlyList<ScanRow> _rows = [];
        private int _at;

        public Source(Func<ReadOnlyMemory<byte>, Task<ScanPage>> read, ReadOnlyMemory<byte> after) =>
            (_read, _next) = (read, read(after));

        public ScanRow? Row => _at < _rows.Count ? _rows[_at] : null;

        public bool IsWaiting => _at == _rows.Count && _next is not null;

        public void Advance() => _at++;

        public async Task FillAsync()
        {
            while (IsWaiting)
            {
                var page = await _next!;
                (_rows, _at) = (page.Rows, 0);
                _next = page.HasMore ? _read(page.Next) : null;
            }
        }
    }
}
