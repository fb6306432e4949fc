using Trefoil.Assertions.Export;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Backup.Models;
using Trefoil.Primitives;

namespace Trefoil.Backup.Claims;

/// <summary>Backs up assertions as the records that owners replicate, with their original times.</summary>
/// <remarks>
/// Parts and archive are sequences of <see cref="ClaimEntry"/>, and a restore merges them in any order. The claims are
/// in the order of their subjects, whatever the placement. Records without a subject are read before and after them,
/// because one can gain or lose its subject meanwhile: its claim arrives, or is redacted.
/// </remarks>
internal sealed class ClaimBackup(IClusterLink link, TimeProvider time) : IModelBackup
{
    public string Name => "assertions";

    /// <summary>About how much a node is asked for at once.</summary>
    public int PageBytes { get; init; } = ScanRequest.MaxBytes;

    private ClaimChanges Changes => field ??= new(link, time, PageBytes);

    public static ClaimEntry Decode(ReadOnlyMemory<byte> bytes) => ClaimEntry.TryRead(bytes) ?? throw new BackupFailure(
        "A record of the assertions has an unknown format. Use the version of trefoil that wrote it.");

    public Task<bool> IsOnAsync(CancellationToken cancellation) => link.RetryAsync(
        async _ => await ClaimCensus.TakeAsync(link, time, cancellation) is var census
            && (census.Answering.Count > 0 || (census.Shortage is { } shortage ? throw shortage : false)),
        cancellation);

    public async Task<bool> HasDataAsync(CancellationToken cancellation) =>
        (await CensusAsync(NewScan(), cancellation)).Answering.Exists(each => each.Status.Counts.Records > 0);

    public async Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation)
    {
        var (scan, redacted, buffer) = (NewScan(), new HashSet<AssertionId>(), new ByteWriter());
        snapshot.Expect(Estimate(await CensusAsync(scan, cancellation)));
        await WriteAsync("1-subjectless", ScanKind.Subjectless);
        await WriteAsync("2-claims", ScanKind.Subjects);
        await WriteAsync("3-subjectless", ScanKind.Subjectless);

        async Task WriteAsync(string name, ScanKind kind)
        {
            await using var part = snapshot.Begin(name);
            await foreach (var read in scan.ReadAsync(kind, cancellation))
            {
                if (read.Record is Record.Redaction)
                {
                    redacted.Add(read.Record.Id);
                }

                // A node that missed a redaction still has the content.
                var entry = read.Subject.IsEmpty || !redacted.Contains(read.Record.Id) ? read
                    : new ClaimEntry(read.Record is Record.Claim claim ? RecordMerge.Redacted(claim) : read.Record, default);
                buffer.Clear();
                entry.Write(buffer);
                part.Describe("", entry.Subject.Span);
                await part.AddAsync(buffer.WrittenMemory, entry.Items, cancellation);
            }

            await part.CompleteAsync(default, cancellation);
        }
    }

    public Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation) =>
        Changes.ReadAsync(cursor, cancellation);

    public async Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var loader = new ClaimLoader(link, source.Restored, ended.Token);
        var digest = new SpilledDigest(source.Scratch, bufferBytes: PageBytes / 32);
        var latestMs = 0L;
        try
        {
            var streams = source.Parts.Select(part => source.ReadAsync(part, cancellation));
            foreach (var stream in streams.Append(source.ReadChangesAsync(cancellation)))
            {
                await foreach (var bytes in stream)
                {
                    if (Decode(bytes.ToArray()) is var entry && entry.AcceptedMs <= (source.UntilMs ?? 0))
                    {
                        latestMs = Math.Max(latestMs, TimeRules.TimeOf(entry.Record)?.PhysicalMs ?? 0);
                        digest.Add(entry.Record);
                        await loader.AddAsync(entry);
                    }
                }
            }

            await loader.FlushAsync();
        }
        finally
        {
            await ended.CancelAsync();
        }

        await AwaitClocksAsync(latestMs, cancellation);
        return digest.End();
    }

    public async Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation)
    {
        var digest = new ClaimDigest();
        await foreach (var entry in NewScan().ReadAsync(ScanKind.Outlines, cancellation))
        {
            digest.Add(entry.Record);
        }

        return digest.End();
    }

    private static long Estimate(ClaimCensus census)
    {
        var counts = census.Answering.ConvertAll(each => each.Status.Counts.Claims);
        var copies = census.Topology.Ranges.Ranges
            .Select(range => census.Answering.Count(each => range.IsServedBy(each.Node.Id))).DefaultIfEmpty(1).Average();
        return (long)(counts.Sum() / Math.Max(1, copies));
    }

    private MergedScan NewScan() => new(link, time, PageBytes);

    private Task<ClaimCensus> CensusAsync(MergedScan scan, CancellationToken cancellation) =>
        link.RetryAsync(_ => scan.CensusAsync(cancellation), cancellation);

    /// <summary>New writes must be later than restored ones, and a hybrid clock follows a record only by 500 ms.</summary>
    /// <remarks>Nodes refuse records more than ten minutes ahead, which bounds the wait.</remarks>
    private async Task AwaitClocksAsync(long latestMs, CancellationToken cancellation)
    {
        var census = await link.RetryAsync(_ => ClaimCensus.TakeAsync(link, time, cancellation), cancellation);
        if (census.Answering.Count > 0 && latestMs >= census.NowMs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(latestMs - census.NowMs + 1), time, cancellation);
            await AwaitClocksAsync(latestMs, cancellation);
        }
    }
}
