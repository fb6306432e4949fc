using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Copies the periods of a measurement in which the target differs, and then compares counts.</summary>
/// <remarks>The target's own data is the only record of progress, so resuming and repeating are the same.</remarks>
internal sealed class MeasurementCopy(
    CopySession session, MeasurementPath path, PolicyRow sourcePolicy, PolicyRow targetPolicy, PolicyCounts counts)
{
    /// <summary>About the most that is copied again after an interruption, or for one late point.</summary>
    private const int PiecePoints = 1_000_000;

    /// <summary>Each query opens every series, so shorter periods would cost more than they save.</summary>
    private const long ShortestPieceNs = 600 * Period.SecondNs;

    /// <summary>The node that counts may not be among those that acknowledged the last writes.</summary>
    private const int MostWaits = 60;

    private readonly SourceMeasurement _source = new(session.Source, path, session.Report);
    private readonly CopyReport _report = session.Report;
    private int _waits;

    /// <summary>Returns whether the source has the measurement in this policy.</summary>
    public async Task<bool> RunAsync(List<ShardPeriod> shards)
    {
        var pieces = new List<Piece>();
        List<FieldKey>? existing = null;
        foreach (var shard in shards)
        {
            _report.Counting(path);
            if (await _source.FieldsAsync(shard) is { Count: > 0 } fields)
            {
                existing ??= await session.Schema.FieldsAsync(path);
                var mayMatch = existing.Count > 0 && !session.CopiesAll;
                pieces.AddRange(await SurveyAsync(fields, shard.Period, mayMatch));
            }
        }

        pieces.RemoveAll(piece => piece.Totals.Values == 0);
        if (pieces.Count > 0)
        {
            await MoveAsync(pieces);
        }

        return existing is not null;
    }

    private async Task MoveAsync(List<Piece> pieces)
    {
        var incoming = pieces.SelectMany(piece => piece.Fields).ToHashSet();
        var plan = new FieldPlan(incoming, await session.Schema.FieldsAsync(path));
        foreach (var change in plan.Describe())
        {
            _report.Warn($"{path}: {change}");
        }

        var target = new TargetMeasurement(session, path, plan);
        _report.Begin(path, pieces.Sum(piece => piece.Totals.Values), counts);
        foreach (var piece in pieces)
        {
            await CopyAsync(piece, target);
        }

        await target.FlushAsync();
        var before = counts.Missing;
        foreach (var piece in pieces)
        {
            await CompareAsync(piece, target);
        }

        if (counts.Missing > before && !session.IsDryRun)
        {
            _report.Problem($"{path}: the target lacks {counts.Missing - before} of the source's values");
        }
    }

    /// <summary>Cuts a shard after its last point, so that newer writes on either side do not count.</summary>
    private async Task<Piece[]> SurveyAsync(List<FieldKey> fields, Period shard, bool mayMatch)
    {
        var now = Now();
        var (kept, old) = (shard.From(Cutoff(targetPolicy, now)), shard.Before(Cutoff(targetPolicy, now)));
        counts.Expired += (await _source.TotalsAsync(fields, old, withSums: false)).Values;
        var stillDue = await _source.TotalsAsync(fields, old.From(Cutoff(sourcePolicy, now)), withSums: false);
        if (stillDue.Values > 0)
        {
            _report.Problem($"{path}: older points are not copied, because the target's policy is shorter than the "
                + "source's. Lengthen it");
        }

        if (kept.IsEmpty)
        {
            return [];
        }

        var cut = (await _source.LastTimeAsync(fields, kept) ?? kept.Last) + 1;
        var body = await PieceAsync(fields, kept.Before(cut), mayMatch);
        return [body, await PieceAsync(fields, kept.From(cut), mayMatch)];
    }

    private async Task CopyAsync(Piece piece, TargetMeasurement target)
    {
        var (fields, period, totals) = piece;
        var present = session.CopiesAll ? new() : await target.TotalsAsync(period, withSums: true);
        if (totals.Values == 0 || totals.Matches(present))
        {
            _report.SkippedByCount |= totals.Values > 0 && fields.Exists(key => !key.IsNumber);
            _report.Advance(totals.Values, isSent: false);
            return;
        }

        var parts = (int)Int128.Min((totals.Points + PiecePoints - 1) / PiecePoints, period.Length / ShortestPieceNs);
        if (parts > 1)
        {
            foreach (var part in period.Split(parts))
            {
                await CopyAsync(await PieceAsync(fields, part, mayMatch: present.Values > 0), target);
            }
        }
        else if (session.IsDryRun)
        {
            _report.Advance(totals.Values, isSent: true);
        }
        else
        {
            await TransferAsync(piece, target);
        }
    }

    private async Task TransferAsync(Piece piece, TargetMeasurement target)
    {
        var (fields, period, totals) = piece;
        var read = await _source.ReadAsync(fields, period, new RowWriter(path, fields, target, _report).WriteAsync);
        if (read >= totals.Values)
        {
            return;
        }

        // Points may have expired or been deleted since they were counted.
        var left = (await _source.TotalsAsync(fields, period, withSums: false)).Values;
        if (read < left)
        {
            target.Refuse($"the source counts {left} values where {period.Condition}, but sent {read}");
        }
    }

    private async Task CompareAsync(Piece piece, TargetMeasurement target)
    {
        var expected = piece.Totals;
        var found = await target.TotalsAsync(piece.Period, withSums: session.IsDryRun);
        for (var mayImprove = !session.IsDryRun; mayImprove && expected.MissingFrom(found) > 0;)
        {
            mayImprove = !target.HasRefused && _waits++ < MostWaits;
            if (mayImprove)
            {
                await session.PauseAsync();
            }

            var unexpired = piece.Period.From(Cutoff(targetPolicy, Now()));
            var recounted = await _source.TotalsAsync(piece.Fields, unexpired, withSums: false);
            expected = recounted.Values < piece.Totals.Values ? recounted : piece.Totals;
            found = await target.TotalsAsync(unexpired, withSums: false);
        }

        counts.Expired += piece.Totals.Values - expected.Values;
        counts.Source += expected.Values;
        counts.Target += found.Values;
        counts.Missing += expected.MissingFrom(found);
    }

    private static long Cutoff(PolicyRow policy, long now) =>
        policy.DurationNs == 0 ? -LineReader.TimeLimit : now - policy.DurationNs;

    private long Now() => session.Target.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;

    /// <summary>Sums double the source's work, and are of use only if the target may have the same.</summary>
    private async Task<Piece> PieceAsync(List<FieldKey> fields, Period period, bool mayMatch) =>
        new(fields, period, await _source.TotalsAsync(fields, period, withSums: mayMatch));

    /// <summary>What the source has in a period within one shard.</summary>
    private sealed record Piece(List<FieldKey> Fields, Period Period, FieldTotals Totals);
}
