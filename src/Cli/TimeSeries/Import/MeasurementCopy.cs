using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Copies the periods of a measurement in which the target differs, and then compares counts.</summary>
/// <remarks>The target's own data is the only record of progress, so resuming and repeating are the same.</remarks>
internal sealed class MeasurementCopy(
    CopySession session, MeasurementPath path, PolicyRow sourcePolicy, PolicyRow targetPolicy, PolicyCounts counts)
{
    /// <summary>The node that counts may not be among those that acknowledged the last writes.</summary>
    private const int MostWaits = 60;

    private readonly SourceFields _fields = new(session.Source, path, session.Report);
    private readonly CopyReport _report = session.Report;
    private int _waits;

    /// <summary>Returns whether the source has the measurement in this policy.</summary>
    public async Task<bool> RunAsync(List<ShardPeriod> shards)
    {
        var pieces = new List<Piece>();
        var exists = false;
        foreach (var shard in shards)
        {
            _report.Counting(path);
            if (await _fields.OfAsync(shard) is { Count: > 0 } fields)
            {
                exists = true;
                pieces.AddRange(await SurveyAsync(fields, shard.Period));
            }
        }

        pieces.RemoveAll(piece => piece.Totals.Values == 0);
        if (pieces.Count > 0)
        {
            await MoveAsync(pieces);
        }

        return exists;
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
    private async Task<Piece[]> SurveyAsync(List<FieldKey> fields, Period shard)
    {
        var (source, now) = (Source(fields), Now());
        var (kept, old) = (shard.From(Cutoff(targetPolicy, now)), shard.Before(Cutoff(targetPolicy, now)));
        counts.Expired += (await source.CountAsync(old)).Values;
        var stillDue = await source.CountAsync(old.From(Cutoff(sourcePolicy, now)));
        if (stillDue.Values > 0)
        {
            _report.Problem($"{path}: older points are not copied, because the target's policy is shorter than the "
                + "source's. Lengthen it");
        }

        if (kept.IsEmpty)
        {
            return [];
        }

        var last = await source.LastTimeAsync(kept) ?? kept.Last;
        return [await PieceAsync(fields, kept with { Last = last }), await PieceAsync(fields, kept.From(last + 1))];
    }

    private async Task CopyAsync(Piece piece, TargetMeasurement target)
    {
        var (fields, period, totals) = piece;
        if (await Source(fields).SplitAsync(period, totals.Points) is [_, ..] parts)
        {
            foreach (var part in parts)
            {
                await CopyAsync(await PieceAsync(fields, part), target);
            }
        }
        else if (totals.Values == 0 || await IsPresentAsync(piece, target))
        {
            _report.Advance(totals.Values, isSent: false);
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

    /// <summary>Compares the values of each series, once the target has enough values.</summary>
    private async Task<bool> IsPresentAsync(Piece piece, TargetMeasurement target)
    {
        var (fields, period, totals) = piece;
        if (session.CopiesAll || totals.MissingFrom(await target.TryReadAsync(side => side.CountAsync(period))) > 0)
        {
            return false;
        }

        var expected = await Source(fields).HashAsync(period);
        return expected.Values >= totals.Values
            && expected.Matches(await target.TryReadAsync(side => side.HashAsync(period)));
    }

    private async Task TransferAsync(Piece piece, TargetMeasurement target)
    {
        var (fields, period, totals) = piece;
        var read = await Source(fields).ReadAsync(period, new RowWriter(path, fields, target, _report).WriteAsync);
        if (read >= totals.Values)
        {
            return;
        }

        // Points may have expired or been deleted since they were counted.
        var left = (await Source(fields).CountAsync(period)).Values;
        if (read < left)
        {
            target.Refuse($"the source counts {left} values where {period.Condition}, but sent {read}");
        }
    }

    private async Task CompareAsync(Piece piece, TargetMeasurement target)
    {
        var expected = piece.Totals;
        var found = await target.CountAsync(piece.Period);
        for (var mayImprove = !session.IsDryRun; mayImprove && expected.MissingFrom(found) > 0;)
        {
            mayImprove = !target.HasRefused && _waits++ < MostWaits;
            if (mayImprove)
            {
                await session.PauseAsync();
            }

            var unexpired = piece.Period.From(Cutoff(targetPolicy, Now()));
            var recounted = await Source(piece.Fields).CountAsync(unexpired);
            expected = recounted.Values < piece.Totals.Values ? recounted : piece.Totals;
            found = await target.CountAsync(unexpired);
        }

        counts.Expired += piece.Totals.Values - expected.Values;
        counts.Source += expected.Values;
        counts.Target += found.Values;

        // Where not all was stored, other series of the target could stand in for missing ones.
        var mayHide = (session.IsDryRun || target.HasRefused) && found.Values > 0;
        counts.Missing += Math.Max(expected.MissingFrom(found), mayHide ? await CountMissingAsync(piece, target) : 0);
    }

    private async Task<long> CountMissingAsync(Piece piece, TargetMeasurement target)
    {
        var unexpired = piece.Period.From(Cutoff(targetPolicy, Now()));
        var expected = await Source(piece.Fields).CountBySeriesAsync(unexpired);
        return expected.MissingFrom(await target.TryReadAsync(side => side.CountBySeriesAsync(unexpired)));
    }

    private static long Cutoff(PolicyRow policy, long now) =>
        policy.DurationNs == 0 ? -LineReader.TimeLimit : now - policy.DurationNs;

    private long Now() => session.Target.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;

    private MeasurementReader Source(List<FieldKey> fields) => new(session.Source, path, StoredField.AtSource(fields));

    private async Task<Piece> PieceAsync(List<FieldKey> fields, Period period) =>
        new(fields, period, await Source(fields).CountAsync(period));

    /// <summary>What the source has in a period within one shard.</summary>
    private sealed record Piece(List<FieldKey> Fields, Period Period, FieldTotals Totals);
}
